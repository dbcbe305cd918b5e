//! Which modules the context of a function may import.

use std::{collections::BTreeSet, sync::LazyLock};

use foldhash::HashSet;
use ruff_python_ast::{Alias, Stmt};

use super::{scope::imported_name, stdlib};

/// Modules of the standard library, and parts of others, that `--collect broad` also allows. If what they return depends
/// on more than their arguments, the second execution shows it.
#[rustfmt::skip]
const HARMLESS_NAMES: &[&str] = &[
    "ast", "codecs.BOM_UTF16_BE", "codecs.BOM_UTF16_LE", "codecs.BOM_UTF32_BE", "codecs.BOM_UTF32_LE",
    "codecs.BOM_UTF8", "codecs.decode", "codecs.encode", "codecs.escape_decode", "codecs.lookup", "colorsys",
    "contextlib.ExitStack", "contextlib.closing", "contextlib.contextmanager", "contextlib.nullcontext",
    "contextlib.redirect_stdout", "contextlib.suppress", "csv", "email.errors", "email.utils.formataddr",
    "email.utils.parseaddr", "email.utils.parsedate", "email.utils.parsedate_to_datetime", "email.utils.quote",
    "email.utils.unquote", "errno", "fnmatch.filter", "fnmatch.fnmatch", "fnmatch.fnmatchcase", "fnmatch.translate",
    "graphlib", "hmac", "html.entities", "inspect.Parameter", "inspect.cleandoc", "inspect.getmro", "inspect.isbuiltin",
    "inspect.isclass", "inspect.iscoroutinefunction", "inspect.isfunction", "inspect.isgenerator", "inspect.ismethod",
    "inspect.ismodule", "inspect.signature", "io.BytesIO", "io.SEEK_CUR", "io.SEEK_END", "io.SEEK_SET", "io.StringIO",
    "io.TextIOBase", "ipaddress", "logging.getLogger", "os.PathLike", "os.SEEK_CUR", "os.SEEK_END", "os.SEEK_SET",
    "os.altsep", "os.curdir", "os.extsep", "os.fsdecode", "os.fsencode", "os.fspath", "os.linesep", "os.name",
    "os.pardir", "os.path.altsep", "os.path.basename", "os.path.commonpath", "os.path.commonprefix", "os.path.curdir",
    "os.path.dirname", "os.path.extsep", "os.path.isabs", "os.path.join", "os.path.normcase", "os.path.normpath",
    "os.path.pardir", "os.path.pathsep", "os.path.sep", "os.path.split", "os.path.splitdrive", "os.path.splitext",
    "os.pathsep", "os.sep", "pathlib.PurePath", "pathlib.PurePosixPath", "pathlib.PureWindowsPath",
    "posixpath.basename", "posixpath.dirname", "posixpath.join", "posixpath.normpath", "posixpath.sep",
    "posixpath.split", "posixpath.splitext", "pprint.pformat", "quopri", "reprlib", "shlex.join", "shlex.quote",
    "shlex.split", "socket.inet_aton", "socket.inet_ntoa", "stat", "stringprep", "sys.byteorder", "sys.float_info",
    "sys.getdefaultencoding", "sys.hexversion", "sys.intern", "sys.maxsize", "sys.maxunicode", "sys.platform",
    "sys.version_info", "time.gmtime", "time.strftime", "time.strptime", "time.struct_time", "token", "urllib.parse",
    "warnings.catch_warnings", "warnings.filterwarnings", "warnings.simplefilter", "warnings.warn",
    "xml.sax.saxutils.escape", "xml.sax.saxutils.quoteattr", "xml.sax.saxutils.unescape",
];

/// The modules that `import MODULE` may bind although only parts of them are allowed. Packages are not listed: `import xml`
/// does not import `xml.sax`.
#[rustfmt::skip]
const PARTLY_ALLOWED_MODULES: &[&str] = &[
    "codecs", "contextlib", "email.utils", "fnmatch", "inspect", "io", "logging", "os", "os.path", "pathlib",
    "posixpath", "pprint", "shlex", "socket", "sys", "time", "warnings",
];

/// Modules of the standard library that read or change something outside of the program. Rejections do not suggest
/// `--imports` for them.
#[rustfmt::skip]
const OUTSIDE_MODULES: &[&str] = &[
    "asyncio", "atexit", "builtins", "concurrent", "contextvars", "ctypes", "gc", "getpass", "gettext", "glob", "http",
    "imp", "importlib", "inspect", "linecache", "locale", "mmap", "multiprocessing", "os", "pathlib", "pdb", "pickle",
    "pkgutil", "platform", "resource", "select", "selectors", "shutil", "signal", "site", "smtplib", "socket", "sqlite3",
    "ssl", "subprocess", "sys", "sysconfig", "tempfile", "threading", "time", "tkinter", "traceback", "unittest",
    "urllib", "webbrowser",
];

/// Which modules the context of a function may import. By default, these are modules of the standard library whose
/// functions mostly depend on nothing but their arguments.
#[derive(Clone, Debug, Default)]
pub struct AllowedImports {
    /// Further modules, or names inside modules such as `os.path.join`.
    names: Vec<String>,
    /// Whether the rules of `--collect broad` apply, which allow the harmless names of further standard modules.
    pub is_broad: bool,
    pub(super) has_all: bool,
}

impl AllowedImports {
    /// Allows the default modules, and `modules` with all their parts. `is_broad` adds what `--collect broad` allows.
    pub fn new(modules: &[String], is_broad: bool) -> Self {
        Self { names: modules.to_vec(), is_broad, has_all: false }
    }

    /// Allows every module.
    pub fn all() -> Self {
        Self { has_all: true, ..Self::default() }
    }

    /// Whether more than the default modules is allowed. Then it matters which parts of a module the code uses.
    pub(super) fn allows_further_names(&self) -> bool {
        self.is_broad || !self.names.is_empty()
    }

    /// Whether code may use this module, class or function.
    pub(super) fn allows_name(&self, full_name: &str) -> bool {
        static HARMLESS: LazyLock<HashSet<&str>> = LazyLock::new(|| HARMLESS_NAMES.iter().copied().collect());
        let is_listed = |name: &str| {
            stdlib::is_allowed_module(name)
                || self.is_broad && HARMLESS.contains(name)
                || self.names.iter().any(|it| it == name)
        };
        let mut ends = memchr::memchr_iter(b'.', full_name.as_bytes()).chain([full_name.len()]);
        self.has_all || ends.any(|end| is_listed(&full_name[..end]))
    }

    /// Whether a function may contain this import. Nothing checks what the function uses of it, so all of it must be
    /// harmless.
    pub(super) fn allows_inner_import(&self, statement: &Stmt) -> bool {
        let is_harmless = |name: &str| self.allows_name(name) && !stdlib::may_read_outside(name);
        imports_of(statement, self).iter().all(|(_, import)| import.is_allowed && is_harmless(&import.full_name()))
    }

    /// Whether a context may contain this statement. This is false only for imports that are not allowed. For
    /// `from MODULE import`, one allowed name is enough. Code that uses the others is rejected later.
    pub(super) fn allows_statement(&self, statement: &Stmt) -> bool {
        let is_allowed = |module: &str| {
            let is_below = |name: &String| name.strip_prefix(module).is_some_and(|rest| rest.starts_with('.'));
            let is_partly_allowed =
                || PARTLY_ALLOWED_MODULES.contains(&module) && (self.is_broad || self.names.iter().any(is_below));
            stdlib::is_allowed_module(module)
                || self.has_all
                || self.allows_further_names() && (self.allows_name(module) || is_partly_allowed())
        };
        match statement {
            Stmt::Import(import) => import.names.iter().all(|alias| is_allowed(&alias.name)),
            Stmt::ImportFrom(import) => {
                let Some(module) = import.module.as_ref().filter(|_| import.level == 0) else { return false };
                let mut names = import.names.iter().map(|alias| alias.name.as_str());
                names.clone().all(|name| name != "*")
                    && (stdlib::is_allowed_module(module)
                        || names.any(|name| is_allowed(&[module, ".", name].concat())))
            }
            _ => true,
        }
    }

    /// The flag of `collect` that would allow all these modules, classes and functions, if there is one.
    pub(super) fn flag_for<'n>(full_names: impl Iterator<Item = &'n str>) -> Option<String> {
        let (harmless, others): (Vec<&str>, Vec<&str>) =
            full_names.partition(|name| Self::new(&[], true).allows_name(name));
        if others.is_empty() {
            return (!harmless.is_empty()).then(|| "--collect broad".to_owned());
        }
        let packages: BTreeSet<&str> = others.iter().filter_map(|name| name.split('.').next()).collect();
        let is_enough =
            harmless.is_empty() && packages.iter().all(|it| !it.is_empty() && !OUTSIDE_MODULES.contains(it));
        is_enough.then(|| format!("--imports {}", Vec::from_iter(packages).join(",")))
    }
}

/// `from ..module import name`, or `import name` without a module.
#[derive(Clone, Debug)]
pub struct Import {
    /// Number of dots.
    pub level: usize,
    /// The module after `from`.
    pub module: Option<String>,
    /// The name after `import`.
    pub name: String,
    /// Whether the import has an `as`.
    pub is_renamed: bool,
    /// Whether every context may contain it, like `from math import pi`.
    pub is_allowed: bool,
}

impl Import {
    /// The full name of what the import binds. For `from datetime import date as d`, this is `datetime.date`.
    pub fn full_name(&self) -> String {
        match &self.module {
            Some(module) => [&".".repeat(self.level), module, ".", &self.name].concat(),
            None if self.is_renamed => self.name.clone(),
            // `import a.b` binds `a`.
            None => self.name.split('.').next().unwrap_or_default().to_owned(),
        }
    }
}

/// The names that an import statement binds, each with its import.
pub fn imports_of<'a>(statement: &'a Stmt, allowed_imports: &AllowedImports) -> Vec<(&'a str, Import)> {
    let (level, module, names) = match statement {
        Stmt::Import(import) => (0, None, &import.names),
        Stmt::ImportFrom(import) => {
            (import.level as usize, Some(import.module.as_deref().unwrap_or("")), &import.names)
        }
        _ => return Vec::new(),
    };
    let is_allowed = allowed_imports.allows_statement(statement);
    let import = |alias: &Alias| {
        let (module, name) = (module.map(str::to_owned), alias.name.to_string());
        Import { level, module, name, is_renamed: alias.asname.is_some(), is_allowed }
    };
    names.iter().map(|alias| (imported_name(alias), import(alias))).collect()
}
