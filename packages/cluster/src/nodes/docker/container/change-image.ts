// Another image below a node that is down: a container of that image takes over what the node holds, and then
// its name. Containers never change their image.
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

/** A node, and where the engine has it. */
export type ContainerPlace = {
  readonly engine: Engine;
  readonly key: ClusterKey;
  readonly node: string;
  /** The name of its container. */
  readonly name: string;
};

const remedies = ['corral image ls', 'corral image build node'] as const;

/** Both names are taken for the time of a change only. */
const nextOf = (name: string): string => `${name}-next`;
const formerOf = (name: string): string => `${name}-former`;

/** Throws ClusterError E_IMAGE_MISSING or E_CONFIG. */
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

/** `create` makes a container of the new image that has not run. */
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
  // From here on the next one is whole: settleImage completes what is interrupted.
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

/** Ends a change that was interrupted, at any step: the node has one container then. */
export async function settleImage({ engine, key, node, name }: ContainerPlace): Promise<void> {
  const filters = { label: [...clusterFilter(key).label, `${nodeLabel}=${node}`] };
  const there = await engine.docker.listContainers({
    all: true,
    filters: JSON.stringify(filters),
  });
  // By their ids: another program may do the same, and a name may be another container's by then.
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

/** Somebody has started it after `next` was made, which lacks what it has written since. */
async function hasRunSince(docker: Docker, former: string, next: string): Promise<boolean> {
  const [{ State: state }, { Created: made }] = await Promise.all([
    docker.getContainer(former).inspect(),
    docker.getContainer(next).inspect(),
  ]);
  return state.Running || Date.parse(state.StartedAt) > Date.parse(made);
}

async function carry(former: Docker.Container, next: Docker.Container): Promise<void> {
  const { Mounts: mounts } = await former.inspect();
  // Null where there is none.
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
 * The engine can put files into a container at rest, and delete none: a script stands in for the container's
 * first process once. It goes before what is carried, which may lie where something was deleted. It runs also
 * where nothing was: a container that never ran counts as empty, and may be made anew.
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

/** The client does not notice that what it sends breaks off. */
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
