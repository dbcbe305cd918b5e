# The image that programs run in: a Python, and the supervisor as PID 1. worker-exec builds it when it is missing.
ARG BASE=python:3.13-slim-trixie
FROM ${BASE}
USER 0:0
# Python's own images have no .pyc files, and programs cannot write any. Each import would compile its module again.
RUN ["python3", "-c", "import compileall, re, sys; [compileall.compile_dir(it, quiet=2, rx=re.compile('/tests?/')) for it in sys.path if it]"]
COPY sandbox-init /sandbox-init
ENTRYPOINT ["/sandbox-init"]
LABEL case2code.image=sandbox
