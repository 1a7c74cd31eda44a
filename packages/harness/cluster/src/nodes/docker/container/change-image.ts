// Switches a stopped node to another image. A container's image cannot change, so a new container
// receives the node's files and then takes over the old container's name.
import { posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { ClusterError } from '@corral/kit';
import type Docker from 'dockerode';
import { imageLabel } from '@corral/images';
import { engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { nameFlag } from '../../../model/status/missing-nodes.js';
import {
  planMigration,
  deletedKind,
  deletedListPath,
  shadowedPaths,
} from '../archive/migration-plan.js';
import type { ArchiveSelection, FileChange } from '../archive/migration-plan.js';
import { clusterFilter, disksLabel, nodeLabel } from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';
import { removeContainer } from '../engine/removal.js';
import { readSingleFile, pickEntries, createTar } from '../archive/tar.js';
import { uploadEntries } from '../archive/upload.js';
import { isWithin, pathsOverlap } from '../../../model/mounts/path-overlap.js';

export type ContainerRef = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly node: string;
  /** The container name, as opposed to the node name in `node`. */
  readonly name: string;
};

const remedies = ['corral image ls', 'corral image build node'] as const;

/** The temporary container names that are used during an image change. */
const newContainerName = (name: string): string => `${name}-next`;
const oldContainerName = (name: string): string => `${name}-former`;

/**
 * Checks that `image` exists and is a node image. With `needsDisks`, the image must also support `--disk`.
 * Throws ClusterError E_IMAGE_MISSING or E_CONFIG.
 */
export async function requireNodeImage(
  { docker }: Engine,
  image: string,
  needsDisks = false,
): Promise<void> {
  const imageInfo = await docker
    .getImage(image)
    .inspect()
    .catch((error: unknown) => {
      if (engineStatusCode(error) !== 404) throw error;
      throw new ClusterError('E_IMAGE_MISSING', `no image "${image}" on this machine`, {
        remedies,
      });
    });
  const labels = imageInfo.Config.Labels as Readonly<Record<string, string>> | null;
  const isNodeImage = labels?.[imageLabel] === 'node';
  if (isNodeImage && (!needsDisks || disksLabel in labels)) return;
  const message = isNodeImage
    ? `"${image}" is from an older release of Corral, and cannot mount the disks from --disk`
    : `"${image}" is not a node image`;
  throw new ClusterError('E_CONFIG', message, { remedies });
}

/**
 * Moves the node's files to a new container. `create` must create that container from the new image
 * without starting it.
 */
export async function changeImage(
  ref: ContainerRef,
  create: (name: string) => Promise<Docker.Container>,
  copyFiles = migrateFiles,
): Promise<void> {
  const { engine, name } = ref;
  await recoverImageChange(ref);
  const oldContainer = engine.docker.getContainer(name);
  const newContainer = await create(newContainerName(name));
  try {
    await copyFiles(oldContainer, newContainer);
  } catch (error) {
    await removeContainer(engine, newContainerName(name));
    throw error;
  }
  // The new container is now complete. If the remaining steps are interrupted, `recoverImageChange`
  // finishes them.
  await oldContainer.rename({ name: oldContainerName(name) });
  await recoverImageChange(ref);
  if ((await engine.docker.getContainer(name).inspect()).Id === newContainer.id) return;
  throw new ClusterError(
    'E_FAILED',
    'the node was started in the meantime, so it keeps its previous image',
    {
      remedies: [`corral node stop ${ref.node}${nameFlag(ref.key.name)}  # then retry`],
    },
  );
}

/**
 * Completes or rolls back an interrupted image change, so that the node has exactly one container
 * again. Works whichever step was interrupted.
 */
export async function recoverImageChange({ engine, key, node, name }: ContainerRef): Promise<void> {
  const filters = { label: [...clusterFilter(key).label, `${nodeLabel}=${node}`] };
  const containers = await engine.docker.listContainers({
    all: true,
    filters: JSON.stringify(filters),
  });
  // Use container IDs, because another process may be doing the same recovery, and a name may move
  // to another container.
  const findId = (containerName: string): string | undefined =>
    containers.find(({ Names }) =>
      Names.some((alias) => alias.replace(/^\//, '') === containerName),
    )?.Id;
  const [currentId, newId, oldId] = [name, newContainerName(name), oldContainerName(name)].map(
    findId,
  );
  let survivorId = currentId;
  if (survivorId === undefined && oldId !== undefined) {
    const { docker } = engine;
    survivorId = newId === undefined || (await hasRunSince(docker, oldId, newId)) ? oldId : newId;
    await docker.getContainer(survivorId).rename({ name });
  }
  for (const id of [newId, oldId]) {
    if (id !== undefined && id !== survivorId) await removeContainer(engine, id);
  }
}

/**
 * Whether the old container is running, or was started after the new container was created. If so, the new
 * container lacks the latest writes.
 */
async function hasRunSince(docker: Docker, oldId: string, newId: string): Promise<boolean> {
  const [{ State: state }, { Created: createdAt }] = await Promise.all([
    docker.getContainer(oldId).inspect(),
    docker.getContainer(newId).inspect(),
  ]);
  return state.Running || Date.parse(state.StartedAt) > Date.parse(createdAt);
}

async function migrateFiles(
  oldContainer: Docker.Container,
  newContainer: Docker.Container,
): Promise<void> {
  const { Mounts: mounts } = await oldContainer.inspect();
  // Docker returns null if there are no changes.
  const changes = ((await oldContainer.changes()) ?? []) as readonly FileChange[];
  // Pass `planMigration` the volumes but not the bind mounts, because it splits its archives around each mount.
  // A split in a directory such as /etc could leave a relative symlink pointing out of its archive, which
  // Docker rejects.
  const binds = mounts.filter(({ Type }) => Type === 'bind');
  const migration = planMigration(
    changes.filter(({ Path }) => !binds.some(({ Destination }) => isWithin(Path, Destination))),
    mounts.filter((mount) => !binds.includes(mount)).map(({ Destination }) => Destination),
  );
  await copyFromExport(oldContainer, newContainer, [...migration.shadowed]);
  const deleted = new Set([
    ...(await readDeletedList(oldContainer, changes)),
    ...migration.deleted,
  ]);
  const overlapsUserFiles = (path: string): boolean => overlapsWritableBind(path, mounts);
  await deletePaths(
    newContainer,
    [...deleted].filter((path) => !overlapsUserFiles(path)),
  );
  for (const [dir, archives] of migration.directories) {
    await uploadEntries(newContainer, dir, readEntries(oldContainer, dir, archives), {
      keepsDirectories: [...archives.keys()].some(overlapsUserFiles),
    });
  }
}

/**
 * Like `migrateFiles`, but for a new container from the same image, so files in /usr are copied too.
 * Reads only from an export, because `getArchive` needs the sources of the old container's mounts.
 */
export async function copyChangedFiles(
  oldContainer: Docker.Container,
  newContainer: Docker.Container,
): Promise<void> {
  const { Mounts: mounts } = await oldContainer.inspect();
  const changes = (((await oldContainer.changes()) ?? []) as readonly FileChange[]).filter(
    ({ Path }) => !mounts.some(({ Destination }) => isWithin(Path, Destination)),
  );
  const { shadowed, deleted } = planMigration(changes, []);
  const overlapsUserFiles = (path: string): boolean => overlapsWritableBind(path, mounts);
  await copyFromExport(oldContainer, newContainer, [...shadowed]);
  await deletePaths(
    newContainer,
    deleted.filter((path) => !overlapsUserFiles(path)),
  );
  const dockerFiles = [...shadowedPaths, '/etc/resolv.conf'];
  const paths = changes
    .filter(({ Kind, Path }) => Kind !== deletedKind && !dockerFiles.includes(Path))
    .map(({ Path }) => Path);
  await copyFromExport(oldContainer, newContainer, paths, {
    keepsDirectories: paths.some(overlapsUserFiles),
  });
}

async function copyFromExport(
  oldContainer: Docker.Container,
  newContainer: Docker.Container,
  paths: readonly string[],
  options?: { readonly keepsDirectories: boolean },
): Promise<void> {
  if (paths.length === 0) return;
  const names = new Set(paths.map((path) => path.slice(1)));
  const entries = pickEntries(toByteStream(await oldContainer.export()), names);
  await uploadEntries(newContainer, '/', entries, options);
}

/**
 * Whether `path` is inside or above a writable bind mount. The node may have deleted or replaced a parent
 * directory of a mount. Doing the same in the new container, where the mount is in place, would delete the
 * user's files.
 */
function overlapsWritableBind(
  path: string,
  mounts: Docker.ContainerInspectInfo['Mounts'],
): boolean {
  return mounts.some(
    ({ Type, RW, Destination }) => Type === 'bind' && RW && pathsOverlap(path, Destination),
  );
}

async function* readEntries(
  container: Docker.Container,
  dir: string,
  archives: ArchiveSelection,
): AsyncGenerator<Buffer, void> {
  for (const [path, paths] of archives) {
    const names = new Set([...paths].map((entryPath) => posix.relative(dir, entryPath)));
    yield* pickEntries(toByteStream(await container.getArchive({ path })), names);
  }
}

async function readDeletedList(
  container: Docker.Container,
  changes: readonly FileChange[],
): Promise<readonly string[]> {
  if (!changes.some(({ Path: path }) => path === deletedListPath)) return [];
  const text = await readSingleFile(await container.getArchive({ path: deletedListPath }));
  return text.split('\0').filter(Boolean);
}

/**
 * Deletes paths in a stopped container. Docker's API can only add files, so this runs the container
 * once with its entrypoint replaced by a script.
 * Call it before copying the migrated files, because some may be at a deleted path. Call it even if
 * `paths` is empty, because Corral treats a container that has never run as empty, and may recreate
 * it.
 */
async function deletePaths(container: Docker.Container, paths: readonly string[]): Promise<void> {
  const { Path: entrypoint } = await container.inspect();
  const entrypointArchive = await buffer(await container.getArchive({ path: entrypoint }));
  const script = [
    '#!/bin/sh',
    'umount -l /etc/hosts /etc/hostname 2>/dev/null',
    `exec xargs -0 -r rm -rf -- <${deletedListPath}`,
    '',
  ].join('\n');
  const list = paths.map((path) => `${path}\0`).join('');
  const files = await createTar([
    { path: entrypoint, text: script, mode: 0o755 },
    { path: deletedListPath, text: list, mode: 0o644 },
  ]);
  await container.putArchive(files, { path: '/' });
  await container.update({ RestartPolicy: { Name: 'no' } });
  await container.start();
  const { StatusCode: code } = (await container.wait()) as { readonly StatusCode: number };
  if (code !== 0) {
    throw new ClusterError(
      'E_FAILED',
      `files that the node had deleted could not be deleted from the new image (exit code ${code})`,
    );
  }
  await container.putArchive(entrypointArchive, { path: posix.dirname(entrypoint) });
}

function toByteStream(stream: NodeJS.ReadableStream): AsyncIterable<Buffer> {
  return stream as unknown as AsyncIterable<Buffer>;
}
