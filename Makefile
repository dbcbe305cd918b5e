.DEFAULT_GOAL := help
.PHONY: help build wheel demo test test-all lint clean

OUT ?= demo-out
# Many tests wait for servers and processes. So four run at once, even on fewer cores.
export RUST_TEST_THREADS ?= 4

help: ## list the targets
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  make %-9s %s\n", $$1, $$2}'

build: cargo ## release binaries in target/release
	cargo build --release --locked

wheel: cargo ## the Python package, in dist/
	python3 -m venv target/maturin
	target/maturin/bin/pip install --quiet 'maturin>=1.8,<2'
	target/maturin/bin/maturin build --release --locked --out dist

demo: cargo ## samples from the starter set: needs no model and no server
	cargo build --locked -p coordinator
	target/debug/case2code vary --n 20 --out $(OUT)

test: cargo ## the tests, in a few minutes; installs what is missing, such as RabbitMQ and Docker
	./deploy/tests/services
	cargo test --locked --workspace

test-all: cargo ## also the long tests, the Python package, a browser, S3, Ollama, Slurm, gVisor, and fleets with Compose and Kubernetes
	./deploy/tests/services
	cargo test --locked --workspace --no-fail-fast -- --include-ignored
	./deploy/tests/files
	./deploy/tests/python
	./deploy/tests/viewer
	./deploy/tests/hub
	./deploy/tests/s3
	./deploy/tests/ollama
	./deploy/tests/slurm
	./deploy/tests/gvisor
	./deploy/tests/fleet
	./deploy/tests/cluster
	./deploy/tests/stock-host

lint: cargo target/lint/installed ## formatting, clippy, ruff, mypy and the documentation's links
	target/lint/bin/python .ci/lint.py
	cargo fmt --check
	cargo clippy --locked --workspace --all-targets -- -D warnings
	RUSTDOCFLAGS="-D warnings" cargo doc --locked --workspace --no-deps

target/lint/installed: .ci/requirements.txt
	python3 -m venv target/lint
	target/lint/bin/pip install --quiet --requirement $<
	touch $@

clean: ## delete build results and the demo's output
	cargo clean
	rm -rf $(OUT)

.PHONY: cargo
cargo:
	@command -v cargo >/dev/null || { echo "make: this needs Rust 1.95 or newer, which https://rustup.rs installs"; exit 1; }
