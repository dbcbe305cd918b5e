//! How the replies to deductions and abductions are read.

mod arguments;
mod results;
