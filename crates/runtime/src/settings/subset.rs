//! Lets a command offer only some flags of a settings struct that it shares with other commands.

use std::{
    ffi::OsString,
    marker::PhantomData,
    ops::{Deref, DerefMut},
};

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches};

/// Names the flags of shared settings that a command does not read.
pub trait UnreadFlags {
    /// The long names of these flags, without dashes in front.
    const UNREAD: &[&str];
}

/// The settings `T`, without the flags that the command `C` does not read. The command refuses those flags, and their
/// settings keep their defaults, whatever the environment and the settings file say.
#[derive(Debug)]
pub struct Subset<T, C> {
    settings: T,
    command: PhantomData<fn() -> C>,
}

impl<T: Args, C: UnreadFlags> Subset<T, C> {
    /// A command with all flags of `T`.
    fn whole() -> Command {
        T::augment_args(Command::new("group")).no_binary_name(true)
    }

    fn offered(whole: &Command) -> impl Iterator<Item = &Arg> {
        whole.get_arguments().filter(|flag| flag.get_long().is_some_and(|name| !C::UNREAD.contains(&name)))
    }
}

impl<T: Args, C: UnreadFlags> Args for Subset<T, C> {
    fn augment_args(command: Command) -> Command {
        // Without a number of its own, a flag follows the command's earlier flags in the help.
        command.args(Self::offered(&Self::whole()).map(|flag| flag.clone().display_order(None)))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl<T: Args, C: UnreadFlags> FromArgMatches for Subset<T, C> {
    /// clap reads `T` only from a command that has all its flags. So the values are given to such a command.
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let whole = Self::whole().mut_args(|flag| flag.env(None));
        let arguments = Vec::from_iter(Self::offered(&whole).flat_map(|flag| arguments_of(flag, matches)));

        let settings = T::from_arg_matches(&whole.try_get_matches_from(arguments)?)?;
        Ok(Self { settings, command: PhantomData })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

/// The arguments that give a flag the values that it has in `matches`. These may be the command's own defaults.
fn arguments_of(flag: &Arg, matches: &ArgMatches) -> Vec<OsString> {
    let id = flag.get_id().as_str();
    let name = format!("--{}", flag.get_long().unwrap_or_default());

    if !flag.get_action().takes_values() {
        return Vec::from_iter(matches.get_flag(id).then(|| name.into()));
    }

    let values = matches.get_raw(id).unwrap_or_default();
    values.map(|value| [name.as_ref(), value].join("=".as_ref())).collect()
}

impl<T, C> Deref for Subset<T, C> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.settings
    }
}

impl<T, C> DerefMut for Subset<T, C> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.settings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, PartialEq, Args)]
    struct Shared {
        #[arg(long, default_value_t = 1)]
        unread: u32,
        #[arg(long, default_value_t = 2)]
        read: u32,
        #[arg(long)]
        switch: bool,
        #[arg(long)]
        texts: Vec<String>,
    }

    struct Example;

    impl UnreadFlags for Example {
        const UNREAD: &[&str] = &["unread"];
    }

    type Offered = Subset<Shared, Example>;

    fn parse(arguments: &[&str]) -> Result<Shared, clap::Error> {
        let command = Offered::augment_args(Command::new("example")).mut_arg("read", |flag| flag.default_value("3"));
        let matches = command.no_binary_name(true).try_get_matches_from(arguments)?;
        Ok(Offered::from_arg_matches(&matches)?.settings)
    }

    #[test]
    fn offered_flags_act_and_the_others_are_refused() -> Result<(), clap::Error> {
        assert_eq!(parse(&[])?, Shared { unread: 1, read: 3, switch: false, texts: Vec::new() });

        let texts = ["-a=b", "", "c, d"].map(String::from).into();
        let given = parse(&["--read", "4", "--switch", "--texts=-a=b", "--texts=", "--texts", "c, d"])?;
        assert_eq!(given, Shared { unread: 1, read: 4, switch: true, texts });

        assert!(parse(&["--unread", "1"]).is_err());
        Ok(())
    }
}
