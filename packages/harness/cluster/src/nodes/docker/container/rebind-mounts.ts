// Updates the mounts of a stopped node after their host paths have changed in the plan. A container's mounts
// cannot change, so the node's files are moved to a new container from the same image.
import type Docker from 'dockerode';
import { createContainer, engineStatusCode } from '@corral/images/engine';
import { selectRules } from '../../../model/plan/node-rules.js';
import { belongsToCluster, pinnedImageLabel, resourceName } from '../engine/labels.js';
import { changeImage, copyChangedFiles, recoverImageChange } from './change-image.js';
import { buildContainerOptions, getMountedDirs } from './container-factory.js';
import type { ContainerSource } from './container-factory.js';
import { findHostEtcd } from '../../../model/plan/replacements.js';

/** Replaces the node's container, unless it already mounts the host paths that the plan names. */
export async function rebindMounts(source: ContainerSource): Promise<void> {
  const { engine, key, node } = source;
  const ref = { engine, key, node: node.name, name: resourceName(key, node.name) };
  await recoverImageChange(ref);
  const info = await engine.docker.getContainer(ref.name).inspect().catch(ignoreNotFound);
  // Skip a container that is missing or has never run. The next start reports it or recreates it anyway.
  if (info === undefined || info.State.Status === 'created') return;
  if (!belongsToCluster(key, info.Config.Labels) || hasPlannedSources(info, source)) return;
  // Refer to the image by name if possible, because the status shows that reference. Use the image's ID if
  // the name has been removed, or now belongs to another image.
  const imageName = info.Config.Labels[pinnedImageLabel] ?? info.Config.Image;
  const namedImage = await engine.docker.getImage(imageName).inspect().catch(ignoreNotFound);
  const image = namedImage?.Id === info.Image ? imageName : info.Image;
  const isImagePinned = pinnedImageLabel in info.Config.Labels;
  getMountedDirs(source).create();
  const create = async (name: string): Promise<Docker.Container> =>
    createContainer(engine, await buildContainerOptions(source, { name, image, isImagePinned }));
  await changeImage(ref, create, copyChangedFiles);
}

function hasPlannedSources(
  { Mounts: mounts }: Docker.ContainerInspectInfo,
  { plan, node }: ContainerSource,
): boolean {
  const sources = selectRules(plan.mount, node).map(({ source }) => source);
  const etcd = findHostEtcd(plan);
  if (etcd !== undefined) sources.push(etcd.file);
  return sources.every((source) => mounts.some(({ Source }) => Source === source));
}

function ignoreNotFound(error: unknown): undefined {
  if (engineStatusCode(error) !== 404) throw error;
  return undefined;
}
