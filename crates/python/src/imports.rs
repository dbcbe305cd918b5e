//! Decides which imports are allowed in the context of a function.

use std::{collections::BTreeSet, sync::LazyLock};

use foldhash::HashSet;
use ruff_python_ast::{Alias, Stmt, StmtImportFrom};

use super::{scope::imported_name, stdlib};

/// Modules of the standard library, and parts of others, that `--collect broad` also allows. If a result depends on
/// more than the arguments, the sandbox notices that when it runs the call a second time.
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

/// The modules that `import MODULE` may bind although only parts of them are allowed. Packages are not listed:
/// `import xml` does not import `xml.sax`.
#[rustfmt::skip]
const PARTLY_ALLOWED_MODULES: &[&str] = &[
    "codecs", "contextlib", "email.utils", "fnmatch", "inspect", "io", "logging", "os", "os.path", "pathlib",
    "posixpath", "pprint", "shlex", "socket", "sys", "time", "warnings",
];

/// Modules of the standard library that read or change something outside of the program. When a function is rejected
/// for importing one of these, the message does not suggest allowing it with `--imports`.
#[rustfmt::skip]
const OUTSIDE_MODULES: &[&str] = &[
    "asyncio", "atexit", "builtins", "concurrent", "contextvars", "ctypes", "gc", "getpass", "gettext", "glob", "http",
    "imp", "importlib", "inspect", "linecache", "locale", "mmap", "multiprocessing", "os", "pathlib", "pdb", "pickle",
    "pkgutil", "platform", "resource", "select", "selectors", "shutil", "signal", "site", "smtplib", "socket", "sqlite3",
    "ssl", "subprocess", "sys", "sysconfig", "tempfile", "threading", "time", "tkinter", "traceback", "unittest",
    "urllib", "webbrowser",
];

/// Python finds these modules before it looks at any file of a project.
const UNHIDEABLE_MODULES: &[&str] =
    &["__future__", "abc", "builtins", "codecs", "errno", "io", "itertools", "os", "posixpath", "stat", "sys", "time"];

/// Returns the top-level packages of the standard library that the lists above mention.
pub fn standard_packages() -> &'static BTreeSet<&'static str> {
    static PACKAGES: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
        let names = [stdlib::ALLOWED_MODULES, HARMLESS_NAMES, OUTSIDE_MODULES].concat();
        names.into_iter().filter_map(|name| name.split('.').next()).collect()
    });
    &PACKAGES
}

/// Which modules the context of a function may import. By default, these are modules of the standard library whose
/// functions mostly depend on nothing but their arguments.
#[derive(Clone, Debug, Default)]
pub struct AllowedImports {
    /// The modules that are allowed besides the default ones, or names inside modules such as `os.path.join`.
    names: Vec<String>,
    /// Whether the run has `--collect broad`, which allows the harmless names of further standard modules.
    pub is_broad: bool,
    /// Whether every module is allowed.
    pub allows_all: bool,
    /// Whether the code is copied out of a project, and is not a whole program, such as a model's rewrite. All names
    /// are then resolved as Python does, and changed values are left to `extraction::ImportedFiles`.
    pub is_exact: bool,
    /// The standard modules that a module of the project hides. Their names mean that module.
    hidden_modules: Vec<&'static str>,
}

impl AllowedImports {
    /// Allows the default modules, and `modules` with all their parts. `is_broad` adds what `--collect broad` allows.
    pub fn new(modules: &[String], is_broad: bool) -> Self {
        Self { names: modules.to_vec(), is_broad, ..Self::default() }
    }

    /// Allows every module.
    pub fn all() -> Self {
        Self { allows_all: true, ..Self::default() }
    }

    /// Returns the allowed imports of one file. `is_own_module` says whether the file would find a module of its
    /// project under a name.
    pub fn beside_modules(&self, is_own_module: impl Fn(&str) -> bool) -> Self {
        let is_hidden = |name: &&str| !UNHIDEABLE_MODULES.contains(name) && is_own_module(name);
        Self { hidden_modules: standard_packages().iter().copied().filter(is_hidden).collect(), ..self.clone() }
    }

    /// Whether a builtin that the module replaces means the module's own value.
    pub fn follows_replaced_builtins(&self) -> bool {
        self.is_broad || self.is_exact
    }

    fn is_hidden(&self, module: &str) -> bool {
        self.hidden_modules.iter().any(|hidden| module.split('.').next() == Some(hidden))
    }

    /// Whether more than the default modules is allowed. Only then can a module be allowed in part, so that it matters
    /// which of its parts the code uses.
    pub fn allows_further_names(&self) -> bool {
        self.is_broad || !self.names.is_empty()
    }

    /// Whether code may use this module, class or function. `a.b.c` is allowed if `a`, `a.b` or `a.b.c` is listed.
    pub fn allows_name(&self, full_name: &str) -> bool {
        let mut prefix_ends = memchr::memchr_iter(b'.', full_name.as_bytes()).chain([full_name.len()]);
        self.allows_all || prefix_ends.any(|end| self.is_listed(&full_name[..end]))
    }

    fn is_listed(&self, name: &str) -> bool {
        static HARMLESS: LazyLock<HashSet<&str>> = LazyLock::new(|| HARMLESS_NAMES.iter().copied().collect());

        let is_allowed_by_broad = self.is_broad && HARMLESS.contains(name);
        is_allowed_by_broad || stdlib::is_allowed_module(name) || self.names.iter().any(|listed| listed == name)
    }

    /// Whether this import may stand inside a function. Nothing checks which parts of such an import the function uses,
    /// so everything that it imports must be harmless.
    pub fn allows_inner_import(&self, statement: &Stmt) -> bool {
        let is_harmless = |name: &str| self.allows_name(name) && !stdlib::may_read_outside(name);
        imports_of(statement, self).iter().all(|(_, import)| import.is_allowed && is_harmless(&import.full_name()))
    }

    /// Whether a context may contain this statement. Returns false only for imports that are not allowed.
    pub(super) fn allows_statement(&self, statement: &Stmt) -> bool {
        match statement {
            Stmt::Import(import) => import.names.iter().all(|alias| self.allows_import_of(&alias.name)),
            Stmt::ImportFrom(import) => self.allows_import_from(import),
            _ => true,
        }
    }

    /// For `from MODULE import a, b`, one allowed name is enough. Code that uses the other names is rejected later.
    fn allows_import_from(&self, import: &StmtImportFrom) -> bool {
        let Some(module) = &import.module else { return false };
        let is_relative = import.level > 0;
        let has_star = import.names.iter().any(|alias| alias.name.as_str() == "*");
        if is_relative || has_star || self.is_hidden(module) {
            return false;
        }

        let is_allowed = |alias: &Alias| self.allows_import_of(&[module, ".", alias.name.as_str()].concat());
        stdlib::is_allowed_module(module) || import.names.iter().any(is_allowed)
    }

    /// Whether a context may import this module or name. It is enough that a part of a module is allowed.
    fn allows_import_of(&self, full_name: &str) -> bool {
        if self.is_hidden(full_name) {
            return false;
        }
        if stdlib::is_allowed_module(full_name) || self.allows_all {
            return true;
        }
        if !self.allows_further_names() {
            return false;
        }
        self.allows_name(full_name) || self.allows_part_of(full_name)
    }

    fn allows_part_of(&self, module: &str) -> bool {
        let is_in_module = |name: &String| name.strip_prefix(module).is_some_and(|rest| rest.starts_with('.'));
        PARTLY_ALLOWED_MODULES.contains(&module) && (self.is_broad || self.names.iter().any(is_in_module))
    }

    /// Returns the flag of `collect` that would allow all these modules, classes and functions, if one flag is enough.
    pub fn flag_for<'n>(full_names: impl Iterator<Item = &'n str>) -> Option<String> {
        let broad = Self::new(&[], true);
        let (allowed_by_broad, others): (Vec<&str>, Vec<&str>) = full_names.partition(|name| broad.allows_name(name));
        // A mix of both groups would need two flags.
        if !allowed_by_broad.is_empty() {
            return others.is_empty().then(|| "--collect broad".to_owned());
        }

        // The package of a relative import is empty, and no flag can name it.
        let can_be_suggested = |package: &&str| !package.is_empty() && !OUTSIDE_MODULES.contains(package);
        let packages: BTreeSet<&str> = others.iter().filter_map(|name| name.split('.').next()).collect();
        if packages.is_empty() || !packages.iter().all(can_be_suggested) {
            return None;
        }
        Some(format!("--imports {}", Vec::from_iter(packages).join(",")))
    }
}

/// The import of one name: `from ..module import name`, or `import name`.
#[derive(Clone, Debug)]
pub struct Import {
    /// The number of dots before the module.
    pub level: usize,
    /// The module after `from`, without the dots. It is `None` for `import name`.
    pub module: Option<String>,
    /// The name after `import`.
    pub name: String,
    /// Whether the import has an `as`.
    pub is_renamed: bool,
    /// Whether the import statement is allowed in a context. For example, `from math import pi` is allowed.
    pub is_allowed: bool,
}

impl Import {
    /// Returns the full name of what the import binds. For `from datetime import date as d`, this is `datetime.date`.
    pub fn full_name(&self) -> String {
        match &self.module {
            Some(module) => [&".".repeat(self.level), module, ".", &self.name].concat(),
            None if self.is_renamed => self.name.clone(),
            // `import a.b` binds `a`.
            None => self.name.split('.').next().unwrap_or_default().to_owned(),
        }
    }
}

/// Returns the names that an import statement binds, each with its import. Other statements give an empty list.
pub fn imports_of<'a>(statement: &'a Stmt, allowed_imports: &AllowedImports) -> Vec<(&'a str, Import)> {
    let (level, module, names) = match statement {
        Stmt::Import(import) => (0, None, &import.names),
        Stmt::ImportFrom(import) => {
            (import.level as usize, Some(import.module.as_deref().unwrap_or("")), &import.names)
        }
        _ => return Vec::new(),
    };

    let is_allowed = allowed_imports.allows_statement(statement);
    let import_of = |alias: &Alias| Import {
        level,
        module: module.map(str::to_owned),
        name: alias.name.to_string(),
        is_renamed: alias.asname.is_some(),
        is_allowed,
    };
    names.iter().map(|alias| (imported_name(alias), import_of(alias))).collect()
}
