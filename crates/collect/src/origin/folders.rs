//! Follows the folders above each file, to its repository and to the nearest statement of its licence.

use std::{
    collections::{BTreeSet, HashMap},
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use runtime::{error::Failure, parallel};

use super::{evidence, file_lists::FileLists, git::WorkTree, header, known::Origin, names::Claim, small_files::read};

/// The code in such a folder is other people's, so the licence of the project around it does not hold.
#[rustfmt::skip]
const VENDOR_FOLDERS: [&str; 15] = [
    "3rdparty", "bundled", "deps", "distpackages", "extern", "external", "externals", "nodemodules", "pypackages",
    "sitepackages", "thirdparties", "thirdparty", "vendor", "vendored", "vendors",
];

/// What one folder says.
struct Folder {
    claim: Option<Claim>,
    lists: FileLists,
    work_tree: Option<WorkTree>,
    has_sidecars: bool,
}

/// Remembers the folders above the last files, because the next ones are often in them too.
pub(crate) struct Origins {
    folders: HashMap<PathBuf, Folder>,
    threads: usize,
    /// Whether the run has the rules of 0.7.0.
    is_older: bool,
}

impl Folder {
    fn read(path: &Path, is_older: bool) -> Result<Self, Failure> {
        let names = evidence::names_beside_code(path);
        // `fees.py.license` is only about `fees.py`.
        let is_for_all =
            |name: &&String| is_older || !name.strip_suffix(".license").is_some_and(|file| file.contains('.'));
        let general = names.as_ref().map(|names| Vec::from_iter(names.iter().filter(is_for_all).cloned()));
        let claims = general.map_or(vec![Claim::Unclear], |names| evidence::claims_in(path, &names, is_older));
        let names = names.filter(|_| !is_older).unwrap_or_default();
        Ok(Self {
            claim: Claim::agreed(&claims),
            lists: FileLists::read(path, &names),
            work_tree: WorkTree::in_folder(path)?,
            has_sidecars: names.iter().any(|name| name.ends_with(".license")),
        })
    }
}

impl Origins {
    pub fn new(threads: usize, is_older: bool) -> Self {
        Self { folders: HashMap::new(), threads, is_older }
    }

    /// The origin of each of some files that an argument names.
    pub fn of_files(&mut self, argument: &Path, files: &[&Path]) -> Result<Vec<Arc<Origin>>, Failure> {
        let real = fs::canonicalize(argument).unwrap_or_else(|_| argument.to_owned());
        let top = self.outermost_folder(&real)?;
        let real_path = |file: &&Path| {
            let path: PathBuf = real.join(file.strip_prefix(argument).unwrap_or(file)).components().collect();
            // A link may lead into another project.
            if path.is_symlink() { fs::canonicalize(path).unwrap_or_default() } else { path }
        };
        let paths = Vec::from_iter(files.iter().map(real_path));
        let parents: BTreeSet<&Path> = paths.iter().filter_map(|path| path.parent()).collect();
        let above = |parent| Path::ancestors(parent).take_while(|folder| folder.starts_with(top));
        let needed: BTreeSet<&Path> = parents.into_iter().flat_map(above).collect();
        self.folders.retain(|folder, _| needed.contains(folder.as_path()) || real.starts_with(folder));
        self.read(needed)?;
        let mut origins = Vec::<Arc<Origin>>::new();
        for origin in paths.iter().map(|path| self.origin_of(path, top)) {
            let shared = origins.last().filter(|last| ***last == origin).cloned();
            origins.push(shared.unwrap_or_else(|| Arc::new(origin)));
        }
        Ok(origins)
    }

    fn read<'p>(&mut self, paths: impl IntoIterator<Item = &'p Path>) -> Result<(), Failure> {
        let unread: BTreeSet<&Path> = paths.into_iter().filter(|path| !self.folders.contains_key(*path)).collect();
        let is_older = self.is_older;
        for (path, folder) in
            parallel::map(self.threads.min(unread.len()), unread, |path| (path, Folder::read(path, is_older)))
        {
            self.folders.insert(path.to_owned(), folder?);
        }
        Ok(())
    }

    /// The outermost folder that can speak for an argument. A corpus that merely lies in somebody's clone is no part of it.
    fn outermost_folder<'p>(&mut self, argument: &'p Path) -> Result<&'p Path, Failure> {
        let own = if argument.is_dir() { argument } else { argument.parent().unwrap_or(argument) };
        if let Some(clone) = own.ancestors().find(|folder| folder.join(".git").exists()) {
            self.read([clone])?;
            let mut files =
                self.folders[clone].work_tree.iter().flat_map(|tree| tree.files_below(relative(argument, clone)));
            if files.any(|file| file.extension().is_some_and(|ending| ending == "py" || ending == "ipynb")) {
                return Ok(clone);
            }
        }
        // The metadata of an installed package lies beside it.
        let is_site = |folder: &&Path| folder.ends_with("site-packages") || folder.ends_with("dist-packages");
        let has_packages =
            |folder: &&Path| evidence::names_in(folder).iter().flatten().any(|name| name.ends_with(".dist-info"));
        let above_package = own.ancestors().find(|folder| !folder.join("__init__.py").exists());
        let site = own
            .ancestors()
            .find(is_site)
            .or_else(|| above_package.filter(|folder| *folder != own).filter(has_packages));
        Ok(site.filter(|_| !self.is_older).unwrap_or(own))
    }

    fn origin_of(&self, file: &Path, top: &Path) -> Origin {
        let mut origin = Origin::unknown(self.is_older);
        let above = file.ancestors().skip(1).take_while(|folder| folder.starts_with(top));
        let mut way = Vec::from_iter(above.map(|path| (path, &self.folders[path])));
        let clone =
            way.iter().enumerate().find_map(|(at, (path, folder))| Some((at, *path, folder.work_tree.as_ref()?)));
        if let Some((at, clone, tree)) = clone {
            way.truncate(at + 1);
            match tree.checkout_of(relative(file, clone)) {
                _ if self.is_older => origin.checkout = tree.checkout.clone(),
                Some(checkout) => origin.checkout = checkout,
                None => way.retain(|(folder, _)| !tree.owns(relative(folder, clone))),
            }
        }
        // In an unpacked archive, only the licence shows where the project begins.
        origin.depth = way.iter().rposition(|(_, folder)| folder.work_tree.is_some() || folder.claim.is_some());
        origin.root = origin.depth.map(|depth| way[depth].0.to_owned());
        let (claim, is_binding) = nearest_claim(file, &way);
        Origin { license: claim.as_ref().and_then(Claim::exact).map(str::to_owned), is_binding, ..origin }
    }
}

fn relative<'p>(path: &'p Path, folder: &Path) -> &'p Path {
    path.strip_prefix(folder).unwrap_or(path)
}

/// `way` has the folders above the file, the nearest first. Also returns [`Origin::is_binding`].
fn nearest_claim(file: &Path, way: &[(&Path, &Folder)]) -> (Option<Claim>, bool) {
    if way.first().is_some_and(|(_, folder)| folder.has_sidecars)
        && let Some(text) = read(&file.with_added_extension("license"))
    {
        return (header::claim_of(&format!("#{}", text.replace('\n', "\n#"))), true);
    }
    let mut nearest = None::<Claim>;
    // Above a folder with other people's code or with its own licence, only a pattern that names that folder counts.
    let mut border = None::<&Path>;
    for (path, folder) in way {
        let entry = folder.lists.entry(relative(file, path));
        let names_border =
            |pattern: &str| border.is_none_or(|border| Path::new(pattern).starts_with(relative(border, path)));
        if let Some(entry) = entry.filter(|entry| names_border(entry.pattern) || entry.is_binding && nearest.is_some())
        {
            // A project that is being developed has the metadata of its package beside its licence.
            let beside = folder.claim.clone().filter(|_| entry.pattern.is_empty() && !is_vendor_folder(path));
            let claims = Vec::from_iter(nearest.clone().or(beside).into_iter().chain([entry.claim.clone()]));
            if claims != [Claim::Vague([].into())] {
                return (Claim::agreed(&claims), entry.is_binding);
            }
        }
        if border.is_none() && (folder.claim.is_some() || is_vendor_folder(path)) {
            nearest.clone_from(&folder.claim);
            border = Some(path);
        }
    }
    (nearest, false)
}

fn is_vendor_folder(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase().replace(['_', '-'], "");
    VENDOR_FOLDERS.contains(&name.as_str())
}
