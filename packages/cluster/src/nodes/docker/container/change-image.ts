// Switches a stopped node to another image. A container's image cannot change, so a new container
// receives the node's files and then takes over the old container's name.
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { ClusterError } from '@corral/kit';
import type Docker from 'dockerode';
import { imageLabel } from '@corral/images';
import { statusOf } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { nameFlag } from '../../../model/status/missing.js';
import { carriedOf, deletedList } from '../archive/carried.js';
import type { Archives, Change } from '../archive/carried.js';
import { clusterFilter, nodeLabel } from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';
import { removeContainer } from '../engine/removal.js';
import { archiveOf, fileIn, pickEntries, tarOf } from '../archive/tar.js';

/** Identifies a node's container on a Docker daemon. */
export type ContainerPlace = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly node: string;
  /** The container's name. */
  readonly name: string;
};

const remedies = ['corral image ls', 'corral image build node'] as const;

/** These two names are only in use during an image change. */
const nextOf = (name: string): string => `${name}-next`;
const formerOf = (name: string): string => `${name}-former`;

/** Checks that `image` exists and is a node image. Throws ClusterError E_IMAGE_MISSING or E_CONFIG. */
export async function requireNodeImage({ docker }: Engine, image: string): Promise<void> {
  const facts = await docker
    .getImage(image)
    .inspect()
    .catch((error: unknown) => {
      if (statusOf(error) !== 404) throw error;
      throw new ClusterError('E_IMAGE_MISSING', `no image "${image}" on this machine`, {
        remedies,
      });
    });
  const labels = facts.Config.Labels as Readonly<Record<string, string>> | null;
  if (labels?.[imageLabel] === 'node') return;
  const message = `"${image}" is not a node image`;
  throw new ClusterError('E_CONFIG', message, { remedies });
}

/**
 * Moves the node's files to a new container. `create` must create that container from the new image
 * without starting it.
 */
export async function changeImage(
  place: ContainerPlace,
  create: (name: string) => Promise<Docker.Container>,
): Promise<void> {
  const { engine, name } = place;
  await settleImage(place);
  const former = engine.docker.getContainer(name);
  const next = await create(nextOf(name));
  try {
    await carry(former, next);
  } catch (error) {
    await removeContainer(engine, nextOf(name));
    throw error;
  }
  // The new container is now complete. If the remaining steps are interrupted, `recoverImageChange`
  // finishes them.
  await former.rename({ name: formerOf(name) });
  await settleImage(place);
  if ((await engine.docker.getContainer(name).inspect()).Id === next.id) return;
  throw new ClusterError(
    'E_FAILED',
    'the node was started in the meantime, so it keeps its previous image',
    {
      remedies: [`corral node stop ${place.node}${nameFlag(place.key.name)}  # then retry`],
    },
  );
}

/**
 * Completes or rolls back an image change that was interrupted at some step, so that the node has
 * one container again.
 */
export async function settleImage({ engine, key, node, name }: ContainerPlace): Promise<void> {
  const filters = { label: [...clusterFilter(key).label, `${nodeLabel}=${node}`] };
  const there = await engine.docker.listContainers({
    all: true,
    filters: JSON.stringify(filters),
  });
  // Use container IDs, because another process may be doing the same recovery, and a name may move
  // to another container.
  const idOf = (wanted: string): string | undefined =>
    there.find(({ Names }) => Names.some((one) => one.replace(/^\//, '') === wanted))?.Id;
  const [present, next, former] = [name, nextOf(name), formerOf(name)].map(idOf);
  let heir = present;
  if (heir === undefined && former !== undefined) {
    const { docker } = engine;
    heir = next === undefined || (await hasRunSince(docker, former, next)) ? former : next;
    await docker.getContainer(heir).rename({ name });
  }
  for (const id of [next, former]) {
    if (id !== undefined && id !== heir) await removeContainer(engine, id);
  }
}

/**
 * Whether the old container was started after the new one was created. If so, the new one lacks the
 * latest writes.
 */
async function hasRunSince(docker: Docker, former: string, next: string): Promise<boolean> {
  const [{ State: state }, { Created: made }] = await Promise.all([
    docker.getContainer(former).inspect(),
    docker.getContainer(next).inspect(),
  ]);
  return state.Running || Date.parse(state.StartedAt) > Date.parse(made);
}

async function carry(former: Docker.Container, next: Docker.Container): Promise<void> {
  const { Mounts: mounts } = await former.inspect();
  // Docker returns null if there are no changes.
  const changes = ((await former.changes()) ?? []) as readonly Change[];
  const carried = carriedOf(
    changes,
    mounts.map(({ Destination }) => Destination),
  );
  if (carried.covered.size > 0) {
    const own = new Set([...carried.covered].map((path) => path.slice(1)));
    await put(next, '/', pickEntries(bytesOf(await former.export()), own));
  }
  const deleted = new Set([...(await deletedBefore(former, changes)), ...carried.deleted]);
  await deleteIn(next, [...deleted]);
  for (const [folder, archives] of carried.folders) {
    await put(next, folder, entriesOf(former, folder, archives));
  }
}

async function* entriesOf(
  container: Docker.Container,
  folder: string,
  archives: Archives,
): AsyncGenerator<Buffer, void> {
  for (const [path, paths] of archives) {
    const names = new Set([...paths].map((one) => posix.relative(folder, one)));
    yield* pickEntries(bytesOf(await container.getArchive({ path })), names);
  }
}

async function deletedBefore(
  container: Docker.Container,
  changes: readonly Change[],
): Promise<readonly string[]> {
  if (!changes.some(({ Path: path }) => path === deletedList)) return [];
  const text = await fileIn(await container.getArchive({ path: deletedList }));
  return text.split('\0').filter(Boolean);
}

/**
 * Deletes paths in a stopped container. Docker can only add files there, so this runs the container
 * once with a script in place of its entrypoint.
 * Call it before copying the migrated files, which may be at a deleted path. Call it even if
 * `paths` is empty, because a container that never ran counts as empty and may be recreated.
 */
async function deleteIn(container: Docker.Container, paths: readonly string[]): Promise<void> {
  const { Path: first } = await container.inspect();
  const own: Buffer[] = [];
  for await (const piece of bytesOf(await container.getArchive({ path: first }))) own.push(piece);
  const script = [
    '#!/bin/sh',
    'umount -l /etc/hosts /etc/hostname 2>/dev/null',
    `exec xargs -0 -r rm -rf -- <${deletedList}`,
    '',
  ].join('\n');
  const list = paths.map((path) => `${path}\0`).join('');
  const files = await tarOf([
    { path: first, text: script, mode: 0o755 },
    { path: deletedList, text: list, mode: 0o644 },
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
  await container.putArchive(Buffer.concat(own), { path: posix.dirname(first) });
}

/**
 * Extracts `entries` into the container. Aborts the request if the input fails, because dockerode
 * does not notice that.
 */
async function put(
  container: Docker.Container,
  path: string,
  entries: AsyncIterable<Buffer>,
): Promise<void> {
  const end = new AbortController();
  let cause: unknown;
  const body = Readable.from(archiveOf(entries), { objectMode: false }).once('error', (error) => {
    cause = error;
    end.abort();
  });
  try {
    await container.putArchive(body, { path, abortSignal: end.signal });
  } catch (error) {
    throw cause ?? error;
  } finally {
    body.destroy();
  }
}

function bytesOf(stream: NodeJS.ReadableStream): AsyncIterable<Buffer> {
  return stream as unknown as AsyncIterable<Buffer>;
}
