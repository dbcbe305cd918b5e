//! The program `worker-exec`. With this test, cargo also builds it for the tests of whole fleets.

use std::process::Command;

#[test]
fn a_worker_refuses_an_invalid_name_of_a_run() -> std::io::Result<()> {
    let output = Command::new(env!("CARGO_BIN_EXE_worker-exec")).arg("--run=a/b").env_clear().output()?;
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(2) && message.contains("--run"), "{message}");
    Ok(())
}
