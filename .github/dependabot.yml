version: 2
updates:
  - package-ecosystem: cargo
    directories: [/, /crates/sandbox/sandbox-init]
    schedule: { interval: weekly }
    groups:
      compatible: { update-types: [minor, patch] }
    ignore:
      - dependency-name: "ruff_*" # newer versions need a newer compiler
  - package-ecosystem: pip
    directory: /.ci
    schedule: { interval: monthly }
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    ignore:
      - dependency-name: dtolnay/rust-toolchain # its version is that of Rust
  - package-ecosystem: docker-compose
    directory: /deploy
    schedule: { interval: monthly }
