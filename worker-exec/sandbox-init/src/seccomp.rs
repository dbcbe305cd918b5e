//! The system call filters of the runner and its programs, as BPF code.
//!
//! `seccompiler` cannot build them: it has one action for all matches, and no ranges of numbers for x32 and unknown calls.

use crate::Separation;

/// An entry of a list of denied calls: the number of a system call. If the call is denied only for some values of an
/// argument, also the position of the argument, a value, and whether the call is denied for this value or for all others.
type DeniedCall = (libc::c_long, Option<(u32, u32, bool)>);

const DENIED_CALLS: &[DeniedCall] = include!(concat!(env!("OUT_DIR"), "/denied-syscalls.rs"));
const DENIED_WITHOUT_NAMESPACES: &[DeniedCall] = include!(concat!(env!("OUT_DIR"), "/denied-without-namespaces.rs"));

#[cfg(target_arch = "x86_64")]
const AUDIT_ARCH: u32 = 0xc000_003e;
#[cfg(target_arch = "aarch64")]
const AUDIT_ARCH: u32 = 0xc000_00b7;

/// On x86-64, numbers from here on are calls of the x32 interface. It reaches the same kernel functions by other
/// numbers, so a program that uses it is killed.
const FIRST_X32_CALL: u32 = 0x4000_0000;

/// Calls from this one on (`statmount`) are newer than the list of denied calls. They fail as if the kernel did not
/// have them.
const FIRST_UNKNOWN_CALL: u32 = 457;

const LOAD: u16 = 0x20; // BPF_LD | BPF_W | BPF_ABS
const JUMP_IF_EQUAL: u16 = 0x15; // BPF_JMP | BPF_JEQ | BPF_K
const JUMP_IF_GREATER_OR_EQUAL: u16 = 0x35; // BPF_JMP | BPF_JGE | BPF_K
const RETURN: u16 = 0x06; // BPF_RET | BPF_K

const ALLOW: u32 = 0x7fff_0000;
const KILL: u32 = 0x8000_0000;
const EPERM: u32 = 0x0005_0000 | libc::EPERM as u32;
const ENOSYS: u32 = 0x0005_0000 | libc::ENOSYS as u32;

/// Denied calls that the runner needs itself, to fork a program's process and to restrict it.
const RUNNER_CALLS: &[libc::c_long] = &[
    libc::SYS_clone,
    libc::SYS_recvmsg,
    libc::SYS_sendto,
    libc::SYS_setsid,
    libc::SYS_setresgid,
    libc::SYS_setresuid,
    libc::SYS_capset,
    libc::SYS_prctl,
    libc::SYS_seccomp,
];

/// The filter that the runner installs and its programs inherit. It denies all calls of the list that the runner does
/// not need itself. The bytes are an array of `struct sock_filter`.
///
/// There are two filters because installing a long one is slow: the kernel tries every system call on it. The second
/// filter is installed once for each program, and it is short.
pub fn for_runner(separation: Separation) -> Vec<u8> {
    filter(denied_calls(separation).filter(|(number, _)| !RUNNER_CALLS.contains(number)))
}

/// The filter that each program gets in addition. It denies the calls that only the runner needs.
pub fn for_programs(separation: Separation) -> Vec<u8> {
    filter(denied_calls(separation).filter(|(number, _)| RUNNER_CALLS.contains(number)))
}

fn denied_calls(separation: Separation) -> impl Iterator<Item = &'static DeniedCall> {
    let more = if separation == Separation::None { DENIED_WITHOUT_NAMESPACES } else { &[] };
    DENIED_CALLS.iter().chain(more)
}

fn filter<'a>(denied: impl Iterator<Item = &'a DeniedCall>) -> Vec<u8> {
    let mut code: Vec<(u16, u8, u8, u32)> = vec![
        (LOAD, 0, 0, 4), // seccomp_data.arch
        (JUMP_IF_EQUAL, 1, 0, AUDIT_ARCH),
        (RETURN, 0, 0, KILL),
        (LOAD, 0, 0, 0), // seccomp_data.nr
        (JUMP_IF_GREATER_OR_EQUAL, 0, 1, FIRST_X32_CALL),
        (RETURN, 0, 0, KILL),
        (JUMP_IF_GREATER_OR_EQUAL, 0, 1, FIRST_UNKNOWN_CALL),
        (RETURN, 0, 0, ENOSYS),
    ];
    for (number, argument) in denied {
        if let Some((position, value, is_denied)) = argument {
            code.push((JUMP_IF_EQUAL, 0, 4, *number as u32));
            code.push((LOAD, 0, 0, 16 + 8 * position)); // lower half of seccomp_data.args[position]
            code.push((JUMP_IF_EQUAL, u8::from(!is_denied), u8::from(*is_denied), *value));
            code.push((RETURN, 0, 0, EPERM));
            code.push((LOAD, 0, 0, 0));
        } else {
            code.push((JUMP_IF_EQUAL, 0, 1, *number as u32));
            code.push((RETURN, 0, 0, EPERM));
        }
    }
    code.push((RETURN, 0, 0, ALLOW));
    let mut bytes = Vec::with_capacity(code.len() * 8);
    for (operation, jump_true, jump_false, operand) in code {
        bytes.extend(operation.to_ne_bytes());
        bytes.extend([jump_true, jump_false]);
        bytes.extend(operand.to_ne_bytes());
    }
    bytes
}
