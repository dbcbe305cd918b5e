apiVersion: v2
name: case2code
description: A fleet that makes Case2Code samples from raw code. Each run is a Job.
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.29.0-0" # from this version on, one part of a Job can fail alone
