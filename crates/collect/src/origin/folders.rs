//! Finds the origin of each file by walking up through its parent folders.
//!
//! A list is a file such as `REUSE.toml` that assigns licences to other files. An argument is a path that was given on
//! the command line.

use std::{
    collections::{BTreeSet, HashMap},
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use runtime::{error::Failure, parallel};

use super::{
    evidence,
    file_lists::{FileLists, ListedLicense},
    git::WorkTree,
    header,
    known::Origin,
    names::Declaration,
    small_files,
};

/// The code in such a folder is other people's, so the licence of the project around it does not hold. The names are in
/// lower case, and without `_` and `-`.
#[rustfmt::skip]
const VENDOR_FOLDERS: [&str; 15] = [
    "3rdparty", "bundled", "deps", "distpackages", "extern", "external", "externals", "nodemodules", "pypackages",
    "sitepackages", "thirdparties", "thirdparty", "vendor", "vendored", "vendors",
];

/// What one folder says about the files below it.
struct FolderFacts {
    /// What its licence files and its package metadata agree on.
    declaration: Option<Declaration>,
    lists: FileLists,
    /// `None` unless the folder is the top of a clone.
    work_tree: Option<WorkTree>,
    /// Whether it may have sidecars: files such as `fees.py.license`, which give the licence of one other file.
    has_sidecars: bool,
}

impl FolderFacts {
    fn read(path: &Path) -> Result<Self, Failure> {
        let names = evidence::names_beside_code(path);
        let declarations = match &names {
            None => vec![Declaration::Unclear],
            Some(names) => {
                let about_folder: Vec<String> = names.iter().filter(|name| !is_sidecar(name)).cloned().collect();
                evidence::declarations_in(path, &about_folder)
            }
        };

        let names = names.unwrap_or_default();
        Ok(Self {
            declaration: Declaration::agreed(&declarations),
            lists: FileLists::read(path, &names),
            work_tree: WorkTree::in_folder(path)?,
            has_sidecars: names.iter().any(|name| name.ends_with(".license")),
        })
    }
}

/// `fees.py.license` is a sidecar. `MIT.license` is not, because `MIT` has no extension.
fn is_sidecar(name: &str) -> bool {
    name.strip_suffix(".license").is_some_and(|file| file.contains('.'))
}

/// A folder above a file.
struct ParentFolder<'a> {
    path: &'a Path,
    facts: &'a FolderFacts,
}

/// Finds the origins of files. It remembers the folders above the last files, because the next ones are often in them
/// too.
pub(crate) struct Origins {
    folders: HashMap<PathBuf, FolderFacts>,
    threads: usize,
}

impl Origins {
    pub fn new(threads: usize) -> Self {
        Self { folders: HashMap::new(), threads }
    }

    /// Returns the origin of each of the `files`, which were found through an `argument` of the command.
    pub fn of_files(&mut self, argument: &Path, files: &[&Path]) -> Result<Vec<Arc<Origin>>, Failure> {
        let real_argument = fs::canonicalize(argument).unwrap_or_else(|_| argument.to_owned());
        let top = self.outermost_folder(&real_argument)?;
        let real_files: Vec<PathBuf> = files.iter().map(|file| real_path(file, argument, &real_argument)).collect();

        let needed = folders_above(&real_files, top);
        self.folders.retain(|folder, _| needed.contains(folder.as_path()) || real_argument.starts_with(folder));
        self.read_folders(needed)?;

        // Consecutive files with equal origins share one.
        let mut origins = Vec::<Arc<Origin>>::new();
        for file in &real_files {
            let origin = self.origin_of(file, top);
            match origins.last() {
                Some(previous) if **previous == origin => origins.push(Arc::clone(previous)),
                _ => origins.push(Arc::new(origin)),
            }
        }
        Ok(origins)
    }

    /// Reads those of the folders that are not remembered yet.
    fn read_folders<'p>(&mut self, paths: impl IntoIterator<Item = &'p Path>) -> Result<(), Failure> {
        let unread: BTreeSet<&Path> = paths.into_iter().filter(|path| !self.folders.contains_key(*path)).collect();
        let threads = self.threads.min(unread.len());

        for (path, facts) in parallel::map(threads, unread, |path| (path, FolderFacts::read(path))) {
            self.folders.insert(path.to_owned(), facts?);
        }
        Ok(())
    }

    /// Returns the outermost folder whose licence and repository may apply to the files of an argument.
    fn outermost_folder<'p>(&mut self, argument: &'p Path) -> Result<&'p Path, Failure> {
        let folder = if argument.is_dir() { argument } else { argument.parent().unwrap_or(argument) };

        // A corpus that merely lies in somebody's clone is no part of it. So the clone is used only if it tracks a
        // Python file at or below the argument.
        if let Some(clone) = folder.ancestors().find(|ancestor| ancestor.join(".git").exists()) {
            self.read_folders([clone])?;
            if let Some(tree) = &self.folders[clone].work_tree
                && tree.files_below(relative(argument, clone)).any(|file| is_python(file))
            {
                return Ok(clone);
            }
        }

        // The metadata of an installed package lies beside the package.
        Ok(installation_folder(folder).unwrap_or(folder))
    }

    /// All folders from the file up to `top` must have been read.
    fn origin_of(&self, file: &Path, top: &Path) -> Origin {
        let paths = file.ancestors().skip(1).take_while(|folder| folder.starts_with(top));
        let mut parents: Vec<ParentFolder> =
            paths.map(|path| ParentFolder { path, facts: &self.folders[path] }).collect();
        let mut origin = Origin::default();

        if let Some((depth, tree)) = nearest_work_tree(&parents) {
            let clone = parents[depth].path;
            parents.truncate(depth + 1);

            if let Some(checkout) = tree.checkout_of(relative(file, clone)) {
                origin.checkout = checkout;
            } else {
                // The file is not tracked, so the licences in the folders of the clone's project do not apply to the
                // file.
                parents.retain(|parent| !tree.owns(relative(parent.path, clone)));
            }
        } else if let [.., subfolder, _top] = parents.as_slice() {
            origin.subfolder = subfolder.path.file_name().map(|name| name.to_string_lossy().into_owned());
        }

        // In an unpacked archive, only the licence shows where the project begins.
        let may_be_root =
            |parent: &ParentFolder| parent.facts.work_tree.is_some() || parent.facts.declaration.is_some();
        origin.depth = parents.iter().rposition(may_be_root);
        origin.root = origin.depth.map(|depth| parents[depth].path.to_owned());

        let inherited = declaration_of_sidecar(file, &parents).unwrap_or_else(|| nearest_declaration(file, &parents));
        origin.license = inherited.declaration.as_ref().and_then(Declaration::exact).map(str::to_owned);
        origin.is_binding = inherited.is_binding;
        origin
    }
}

/// Returns where a file of `argument` really is.
fn real_path(file: &Path, argument: &Path, real_argument: &Path) -> PathBuf {
    let path: PathBuf = real_argument.join(relative(file, argument)).components().collect();

    // A link may lead into another project.
    if path.is_symlink() { fs::canonicalize(path).unwrap_or_default() } else { path }
}

/// Returns all folders above the files, up to and including `top`.
fn folders_above<'p>(files: &'p [PathBuf], top: &Path) -> BTreeSet<&'p Path> {
    let parents: BTreeSet<&Path> = files.iter().filter_map(|file| file.parent()).collect();
    parents.into_iter().flat_map(|parent| parent.ancestors().take_while(|folder| folder.starts_with(top))).collect()
}

/// If `folder` is in an installed package, returns the folder into which the package was installed.
fn installation_folder(folder: &Path) -> Option<&Path> {
    let is_site = |ancestor: &&Path| ancestor.ends_with("site-packages") || ancestor.ends_with("dist-packages");
    if let Some(site) = folder.ancestors().find(is_site) {
        return Some(site);
    }

    let above_package = folder.ancestors().find(|ancestor| !ancestor.join("__init__.py").exists())?;
    if above_package == folder {
        return None;
    }
    let has_metadata = evidence::names_in(above_package)?.iter().any(|name| name.ends_with(".dist-info"));
    has_metadata.then_some(above_package)
}

/// Returns the first of the folders that is the top of a clone: its position, and its work tree.
fn nearest_work_tree<'a>(parents: &[ParentFolder<'a>]) -> Option<(usize, &'a WorkTree)> {
    parents.iter().enumerate().find_map(|(depth, parent)| Some((depth, parent.facts.work_tree.as_ref()?)))
}

/// What the surroundings of a file say about its licence.
struct InheritedDeclaration {
    declaration: Option<Declaration>,
    /// See [`Origin::is_binding`].
    is_binding: bool,
}

/// Returns `None` if the file has no sidecar.
fn declaration_of_sidecar(file: &Path, parents: &[ParentFolder]) -> Option<InheritedDeclaration> {
    if !parents.first()?.facts.has_sidecars {
        return None;
    }

    let text = small_files::read(&file.with_added_extension("license"))?;
    // A sidecar stands for the header of its file, so it is turned into a comment and read like one.
    let as_comment = format!("#{}", text.replace('\n', "\n#"));
    Some(InheritedDeclaration { declaration: header::declaration_of(&as_comment), is_binding: true })
}

/// Walks up through the `parents` of a file, which begin with the nearest.
///
/// The *border* is the first folder that has a licence of its own, or other people's code. Its declaration holds for
/// the file, unless a list of files names the file. A list in a folder above the border applies in only two cases: the
/// matching pattern begins with the path of the border, or the list's declaration is binding and the border has a
/// declaration too.
fn nearest_declaration(file: &Path, parents: &[ParentFolder]) -> InheritedDeclaration {
    let mut border: Option<&Path> = None;
    let mut border_declaration: Option<&Declaration> = None;

    for parent in parents {
        if let Some(listed) = parent.facts.lists.license_of(relative(file, parent.path)) {
            let reaches_file =
                border.is_none_or(|border| Path::new(listed.pattern).starts_with(relative(border, parent.path)));
            let overrides_border = listed.is_binding && border_declaration.is_some();

            if (reaches_file || overrides_border)
                && let Some(inherited) = declaration_with_list(&listed, parent, border_declaration)
            {
                return inherited;
            }
        }

        if border.is_none() && (parent.facts.declaration.is_some() || is_vendor_folder(parent.path)) {
            border = Some(parent.path);
            border_declaration = parent.facts.declaration.as_ref();
        }
    }

    InheritedDeclaration { declaration: border_declaration.cloned(), is_binding: false }
}

/// Combines what a list in `folder` says about a file with the declaration of the border. Returns `None` if the list
/// names no licence, and there is no other declaration.
fn declaration_with_list(
    listed: &ListedLicense,
    folder: &ParentFolder,
    border_declaration: Option<&Declaration>,
) -> Option<InheritedDeclaration> {
    // Only the list of an installed package has no pattern. Outside a vendor folder, that package is taken for the
    // project itself, which is being developed there. So the licence file beside the metadata must agree with it.
    let is_own_package = listed.pattern.is_empty() && !is_vendor_folder(folder.path);
    let declaration_beside = if is_own_package { folder.facts.declaration.as_ref() } else { None };

    let declarations: Vec<Declaration> =
        border_declaration.or(declaration_beside).into_iter().chain([listed.declaration]).cloned().collect();
    if declarations == [Declaration::ANY] {
        return None;
    }
    Some(InheritedDeclaration { declaration: Declaration::agreed(&declarations), is_binding: listed.is_binding })
}

fn relative<'p>(path: &'p Path, folder: &Path) -> &'p Path {
    path.strip_prefix(folder).unwrap_or(path)
}

fn is_python(file: &Path) -> bool {
    file.extension().is_some_and(|ending| ending == "py" || ending == "ipynb")
}

fn is_vendor_folder(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase().replace(['_', '-'], "");
    VENDOR_FOLDERS.contains(&name.as_str())
}
