//! The program `worker-exec`. With this test, cargo also builds it for the tests of whole fleets.

use std::process::Command;

#[test]
fn a_worker_with_the_name_of_a_run_says_in_one_line_what_to_do() -> std::io::Result<()> {
    let output = Command::new(env!("CARGO_BIN_EXE_worker-exec")).arg("--run=demo").env_clear().output()?;
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.code() == Some(2) && message.contains("run --fleet") && message.lines().count() == 1,
        "{message}"
    );
    Ok(())
}
