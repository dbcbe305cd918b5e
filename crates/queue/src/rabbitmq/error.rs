//! Interprets the errors of the broker by their AMQP reply codes, and words them for the user.

use lapin::ErrorKind;
use runtime::error::Failure;

use super::{settings::BrokerAddress, urls::without_passwords};
use crate::QueueError;

// These reply codes are defined in section 1.1 of AMQP 0-9-1.
pub const ACCESS_REFUSED: u16 = 403;
pub const NOT_FOUND: u16 = 404;
pub const PRECONDITION_FAILED: u16 = 406;
const NOT_ALLOWED: u16 = 530;

/// Returns the AMQP reply code of an error, if the error came from the broker.
pub fn reply_code(error: &lapin::Error) -> Option<u16> {
    match error.kind() {
        ErrorKind::ProtocolError(reply) => Some(reply.get_id()),
        _ => None,
    }
}

pub fn to_queue_error(error: &lapin::Error) -> QueueError {
    match reply_code(error) {
        Some(ACCESS_REFUSED | PRECONDITION_FAILED | NOT_ALLOWED) => QueueError::Refused(error.to_string()),
        _ => QueueError::Unavailable(error.to_string()),
    }
}

/// Creates the failure for a connection that could not be opened. If the broker itself is the problem, the message says
/// which broker it is, and which setting to change.
pub fn connection_failure(broker: &BrokerAddress, error: QueueError) -> Failure {
    let problem = match error {
        QueueError::Unknown(_) | QueueError::NoReplica { .. } => return Failure::Unavailable(error.to_string()),
        QueueError::Refused(_) => "the broker refuses the connection at",
        QueueError::Unavailable(_) => "no broker at",
    };

    let url = without_passwords(&broker.amqp_url);
    Failure::Unavailable(format!("{problem} {url} ({error}); set --amqp-url or AMQP_URL"))
}
