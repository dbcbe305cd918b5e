# Images of the fleet. Three targets, one build:
#   docker build -f deploy/Dockerfile --target worker-exec -t case2code/worker-exec .
# To use binaries that are already built, put case2code, worker-llm and worker-exec into dist/ and add
#   --build-arg BINARIES=prebuilt --build-arg RUST=debian:trixie-slim
ARG RUST=rust:1.100-slim-trixie
ARG DEBIAN=debian:trixie-slim
ARG PYTHON=python:3.13-slim-trixie

# The manifests with empty sources. An edit of a source file leaves them as they are, so the dependencies stay in the cache.
# The build script of crates/sandbox is kept, because it compiles the dependencies of sandbox-init.
FROM ${RUST} AS skeleton
WORKDIR /src
COPY . .
RUN set -e; mkdir /skeleton; \
    find . \( -name 'Cargo.*' -o -name lib.rs -o -name main.rs -o -name build.rs \) -exec cp --parents -t /skeleton {} +; \
    for file in $(find /skeleton -name '*.rs' ! -path /skeleton/crates/sandbox/build.rs); do \
      printf '//! Empty.\n#![allow(dead_code)]\nfn main() {}\n' >"$file"; \
    done

FROM ${RUST} AS binaries
RUN [ -e /etc/ssl/certs/ca-certificates.crt ] || (apt-get update && apt-get install -y --no-install-recommends ca-certificates)
ARG BINARIES=compiled
WORKDIR /src
COPY --from=skeleton /skeleton .
RUN [ "$BINARIES" != compiled ] || cargo build --release --locked --bins
COPY . .
# Cargo compiles only files that are newer than its last build.
RUN set -e; mkdir -p /dist; \
    if [ "$BINARIES" = compiled ]; then \
      find . -path ./target -prune -o -type f -exec touch {} +; \
      cargo build --release --locked --bins; \
      from=target/release; \
    else \
      from=dist; \
    fi; \
    cp $from/case2code $from/worker-llm $from/worker-exec /etc/ssl/certs/ca-certificates.crt /dist/

# What the coordinator and worker-llm share.
FROM ${DEBIAN} AS base
COPY --from=binaries /dist/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
LABEL org.opencontainers.image.licenses="Apache-2.0"
ENV CASE2CODE_METRICS_ADDR=0.0.0.0:9090 SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
EXPOSE 9090
STOPSIGNAL SIGTERM

FROM base AS coordinator
LABEL org.opencontainers.image.title="case2code coordinator"
# It says which files of a clone are tracked.
RUN apt-get update && apt-get install -y --no-install-recommends git && rm -r /var/lib/apt/lists/*
COPY --from=binaries /dist/case2code /usr/local/bin/case2code
RUN mkdir /data && chown 10001:10001 /data
USER 10001:10001
WORKDIR /data
VOLUME /data
HEALTHCHECK --interval=10s --timeout=3s --start-period=60s CMD ["case2code", "probe"]
ENTRYPOINT ["case2code"]

FROM base AS worker-llm
LABEL org.opencontainers.image.title="case2code worker-llm"
COPY --from=binaries /dist/worker-llm /usr/local/bin/worker-llm
# A new volume gets the owner of this folder.
RUN mkdir /cache && chown 10001:10001 /cache
USER 10001:10001
HEALTHCHECK --interval=10s --timeout=3s --start-period=60s CMD ["worker-llm", "probe"]
ENTRYPOINT ["worker-llm"]

# Has Python, because the containers that run programs use this image as well.
FROM ${PYTHON} AS worker-exec
LABEL org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.title="case2code worker-exec"
# Python's image has no .pyc files, and programs cannot write any. Each of them would compile all that it imports.
RUN python3 -m compileall -q -x /site-packages/ "$(python3 -c 'import sysconfig; print(sysconfig.get_path("stdlib"))')"
ARG PACKAGES=""
RUN [ -z "$PACKAGES" ] || pip install --no-cache-dir --compile $PACKAGES
COPY --from=binaries /dist/worker-exec /usr/local/bin/worker-exec
ENV CASE2CODE_METRICS_ADDR=0.0.0.0:9090
EXPOSE 9090
STOPSIGNAL SIGTERM
USER 10001:10001
HEALTHCHECK --interval=10s --timeout=3s --start-period=60s CMD ["worker-exec", "probe"]
ENTRYPOINT ["worker-exec"]
