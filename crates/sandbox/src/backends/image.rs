//! Builds the sandbox image: `sandbox-init` on top of an image with a Python interpreter.

use std::{collections::HashMap, future::ready, time::Duration};

use anyhow::Context;
use bollard::{
    Docker as Engine,
    errors::Error,
    models::ImageInspect,
    query_parameters::{BuildImageOptionsBuilder, CreateImageOptionsBuilder, InspectImageOptions},
};
use futures_util::TryStreamExt;

use super::backend::SANDBOX_INIT;

const DOCKERFILE: &str = include_str!("../../../../deploy/sandbox.Dockerfile");
/// Name of the sandbox images. The tag is a hash of everything that goes into the image.
const NAME: &str = "case2code-sandbox";
/// Deadline for each request while the base image is pulled or the sandbox image is built.
const BUILD_DEADLINE: Duration = Duration::from_secs(10 * 60);

/// The image from which the containers of sandboxes start.
pub struct SandboxImage {
    /// Name and tag.
    pub tag: String,
    /// Digest of the base image.
    pub digest: String,
}

async fn inspect(engine: &Engine, image: &str) -> Result<ImageInspect, Error> {
    engine.inspect_image(image, None::<InspectImageOptions>).await
}

/// Returns the sandbox image on top of `base`. Pulls the base image and builds the sandbox image if they are missing.
///
/// # Errors
/// The engine cannot pull or build. The message is one sentence.
pub async fn ensure(engine: &Engine, base: &str) -> anyhow::Result<SandboxImage> {
    let patient_engine = engine.clone().with_timeout(BUILD_DEADLINE);

    let mut inspected = inspect(engine, base).await;
    if inspected.as_ref().is_err_and(is_not_found) {
        pull(&patient_engine, base).await?;
        inspected = inspect(engine, base).await;
    }
    let base_image = inspected.context("the engine cannot look up an image")?;
    let base_id = base_image.id.unwrap_or_default();

    let hash = blake3::hash(&[DOCKERFILE.as_bytes(), SANDBOX_INIT, base.as_bytes(), base_id.as_bytes()].concat());
    let tag = format!("{NAME}:{}", &hash.to_hex()[..16]);
    if inspect(engine, &tag).await.as_ref().is_err_and(is_not_found) {
        build(&patient_engine, base, &tag).await?;
    }

    // The engine lists digests as `repository@digest`. For an image without any, its id takes their place.
    let repo_digests = base_image.repo_digests.unwrap_or_default();
    let digest = match repo_digests.iter().find_map(|repo_digest| repo_digest.split_once('@')) {
        Some((_repository, digest)) => digest.to_owned(),
        None => base_id,
    };
    Ok(SandboxImage { tag, digest })
}

fn is_not_found(error: &Error) -> bool {
    matches!(error, Error::DockerResponseServerError { status_code: 404, .. })
}

async fn pull(engine: &Engine, base: &str) -> anyhow::Result<()> {
    tracing::info!(base, "pulling the base image; this happens once");

    // Without a tag the engine would pull all tags of the image. A colon before the last slash is that of a port.
    let last_part = base.rsplit('/').next().unwrap_or(base);
    let has_tag = base.contains('@') || last_part.contains(':');
    let options = CreateImageOptionsBuilder::default().from_image(base).tag(if has_tag { "" } else { "latest" });

    let progress = engine.create_image(Some(options.build()), None, None);
    progress.try_for_each(|_| ready(Ok(()))).await.context(
        "the engine does not have this image and cannot pull it; load it with `docker load`, or choose another \
         image",
    )
}

async fn build(engine: &Engine, base: &str, tag: &str) -> anyhow::Result<()> {
    tracing::info!(image = tag, base, "building the sandbox image; this happens once");

    let context = build_context().context("cannot pack the files of the sandbox image")?;
    let arguments = HashMap::from([("BASE", base)]);
    let options = BuildImageOptionsBuilder::default().t(tag).rm(true).forcerm(true).buildargs(&arguments).build();

    let progress = engine.build_image(options, None, Some(bollard::body_full(context.into())));
    progress.try_for_each(|_| ready(Ok(()))).await.context("cannot build the sandbox image")
}

/// The files of the image, as the tar archive that the engine expects.
fn build_context() -> std::io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Vec::new());
    for (name, content) in [("Dockerfile", DOCKERFILE.as_bytes()), ("sandbox-init", SANDBOX_INIT)] {
        let mut header = tar::Header::new_ustar();
        header.set_mode(0o755);
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, name, content)?;
    }
    archive.into_inner()
}
