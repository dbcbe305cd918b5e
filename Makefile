.DEFAULT_GOAL := help
.PHONY: help build wheel book demo fleet fleet-stop demo-variants test test-slow test-all lint clean

# Windows has no `uname`. On macOS, the fleet runs in Docker's Linux.
SYSTEM := $(if $(filter Windows_NT,$(OS)),Windows,$(shell uname -s))
ifeq ($(SYSTEM),Darwin)
NEEDS_LINUX := $(filter-out help fleet fleet-stop,$(MAKECMDGOALS))
else
NEEDS_LINUX := $(filter-out Linux,$(SYSTEM))
endif
ifneq ($(NEEDS_LINUX),)
$(error case2code needs Linux. On Windows, clone and run it in WSL 2 (wsl --install). On macOS, use `make fleet`, or a Linux virtual machine, for example with Lima)
endif

LLM_URL ?= $(or $(CASE2CODE_LLM_URL),$(OPENAI_BASE_URL))
PROGRAM = $(or $(CARGO_TARGET_DIR),target)/debug/case2code
DEMO_WRITER = $(if $(LLM_URL),$(if $(MODEL),--model '$(MODEL)'),--writer builtin)
DEMO_FUNCTION = digit_sum
RUN_TESTS = python3 -Bu .ci/run_tests.py $(if $(COMPLETE),--complete) $(ONLY)
MACHETE_VERSION = 0.10.1
MACHETE = target/machete-$(MACHETE_VERSION)/bin/cargo-machete
MDBOOK_VERSION = 0.5.2
MDBOOK = target/mdbook-$(MDBOOK_VERSION)/bin/mdbook

help: ## list the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  make %-14s %s\n", $$1, $$2}'

build: cargo ## release binaries in target/release
	cargo build --release --locked

wheel: cargo ## the Python package, in dist/
	python3 -m venv target/maturin
	target/maturin/bin/pip install --quiet 'maturin>=1.8,<2'
	target/maturin/bin/maturin build --release --locked --out dist

book: python $(MDBOOK) ## the manual as a book in target/book, with a check of all links
	$(MDBOOK) build docs
	python3 .ci/book/links.py target/book

# conda-forge's build saves some minutes of compiling.
$(MDBOOK):
	{ command -v micromamba && micromamba create -q -y -p '$(CURDIR)/target/mdbook-$(MDBOOK_VERSION)' -c conda-forge mdbook=$(MDBOOK_VERSION); } \
		|| cargo install --locked --debug --root target/mdbook-$(MDBOOK_VERSION) mdbook@$(MDBOOK_VERSION)

demo: OUT ?= demo-out$(if $(LLM_URL),-model)
demo: program ## samples from the code in examples/; LLM_URL=… uses a model
	@$(if $(LLM_URL),OPENAI_BASE_URL='$(LLM_URL)') $(PROGRAM) run examples --out '$(OUT)' $(DEMO_WRITER)
	@printf '\nOne of the samples:\n\n'
	@{ $(PROGRAM) show '$(OUT)' $(DEMO_FUNCTION) | grep -A 999 '^--- prompt'; } || $(PROGRAM) show '$(OUT)'
	@printf '\nsamples: %s/data\nreport: %s/report.html\n' '$(OUT)' '$(OUT)'

fleet: ## the same with Docker Compose and Grafana; CORPUS=… takes your code, and LLM_URL=… a model
	@deploy/fleet

fleet-stop: ## stop that fleet; `make fleet` continues its run
	@deploy/fleet stop

demo-variants: OUT ?= demo-out-variants
demo-variants: program ## 20 built-in tasks, which need no corpus
	$(PROGRAM) vary --n 20 --out '$(OUT)'

test: cargo python ## the quick tests; ONLY=… selects quick and slow tests by name
	@$(RUN_TESTS)

test-slow: cargo python ## the slow tests, which CI also runs
	@$(RUN_TESTS) --slow

# Many tests wait for servers and processes. So four run at once, even on fewer cores.
test-all: export RUST_TEST_THREADS ?= 4
test-all: cargo ## also the long tests, the Python package, a browser, S3, Ollama, Slurm, gVisor, and fleets with Compose and Kubernetes
	./deploy/tests/services
	./deploy/tests/images "$$(grep -om 1 'rabbitmq:[0-9.]*-management' deploy/compose.yaml)"
	cargo test --locked --workspace --no-fail-fast -- --include-ignored
	./deploy/tests/files
	./tests/package/python
	./tests/browser/run
	./tests/services/hub
	./tests/services/readers
	./tests/services/s3
	./tests/services/ollama
	./deploy/tests/slurm
	./deploy/tests/gvisor
	./deploy/tests/watched_runs.py
	./deploy/tests/fleet
	./deploy/tests/cluster
	./deploy/tests/stock-host

# cargo-machete would update a stale Cargo.lock, so it comes after a command with --locked.
lint: cargo book target/lint/installed $(MACHETE) ## formatting, clippy, ruff, mypy, unused dependencies, and the links of the manual and of rustdoc
	target/lint/bin/python .ci/lint.py
	cargo fmt --check
	cargo clippy --locked --workspace --all-targets -- -D warnings
	$(MACHETE) --with-metadata --skip-target-dir crates coordinator worker-llm worker-exec
	RUSTDOCFLAGS="-D warnings" cargo doc --locked --workspace --no-deps

target/lint/installed: .ci/requirements.txt
	python3 -m venv target/lint
	target/lint/bin/pip install --quiet --requirement $<
	touch $@

$(MACHETE):
	cargo install --locked --debug --root target/machete-$(MACHETE_VERSION) cargo-machete@$(MACHETE_VERSION)

clean: ## delete build results and the demo's output
	cargo clean
	rm -rf demo-out demo-out-model demo-out-variants

.PHONY: program cargo python
program: cargo
	cargo build --locked -p coordinator

cargo:
	@command -v cargo >/dev/null || { echo "make: this needs Rust 1.100 or newer, which https://rustup.rs installs"; exit 1; }
	@command -v cc >/dev/null || { echo "make: this needs a C compiler, such as the package gcc"; exit 1; }

python:
	@python3 -c 'import sys; sys.exit(sys.version_info < (3, 9))' || { echo "make: this needs Python 3.9 or newer as python3"; exit 1; }
