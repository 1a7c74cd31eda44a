// Decides where the files of a container are on its node. Every mount that the container can write to is on the
// node's disk or in a shared volume, and the node sees the user's own files only through read-only mounts.
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { readLimitedSync, tryOrUndefined } from '@corral/kit';
import { composeDiskPath, composeSharedDir } from '../../model/plan/compose-plan.js';
import type { ComposeLayout } from '../../model/plan/compose-plan.js';
import { findRoot, isShared, listBindSources, listStaleBinds } from './binds.js';
import type { BindSource } from './binds.js';
import { listFiles, normalizeTarget } from './config.js';
import type { ComposeConfig, Service, Volume } from './config.js';
import type { ServiceImage } from './images.js';
import { resolveVolume } from './volumes.js';
import type { NamedVolume } from './volumes.js';

/** A path on the node that must exist, as a copy of `source` or else as an empty directory. */
type Entry = { readonly target: string; readonly path: string; readonly source: string };

export type Storage = {
  /** The mounts in the request that creates the container. */
  readonly mounts: object[];
  /** The read-only mounts of the node, as HOST_PATH:NODE_PATH. */
  readonly hostMounts: string[];
  /** The copies that follow edits on the host. They are made before the entries, which may be inside them. */
  readonly copies: Omit<Entry, 'target'>[];
  /** The mounts of the node's disk. */
  readonly entries: Entry[];
  /** The mounts of shared volumes. */
  readonly shared: (Entry & { readonly volume: string; readonly isReadOnly: boolean })[];
  /** The configs and secrets that have no file on the host. */
  readonly files: {
    readonly path: string;
    readonly text: string;
    readonly owner: string;
    readonly mode: string;
  }[];
};

type BindContext = {
  readonly storage: Storage;
  readonly sources: readonly BindSource[];
  readonly layout: ComposeLayout;
};

const configBytesMax = 1024 * 1024;
const hostMountDir = '/mnt/compose';
const fileDir = '/var/lib/corral-compose/files';

export function planStorage(
  config: ComposeConfig,
  service: Service,
  image: ServiceImage,
  layout: ComposeLayout,
): Storage {
  const storage: Storage = {
    mounts: [],
    hostMounts: [],
    copies: [],
    entries: [],
    shared: [],
    files: [],
  };
  const { volumes = [], tmpfs = [] } = service;
  const files = listFiles(config, service);
  const sources = listBindSources(config, service, layout);
  const context = { storage, sources, layout };
  for (const volume of volumes) {
    const target = normalizeTarget(volume.target);
    const bind = sources.find(({ binds }) =>
      binds.some((other) => other.service === service && other.target === target),
    );
    if (bind !== undefined) addBind(context, volume, bind);
    else if (volume.type === 'tmpfs') addTmpfs(storage, volume);
    else if (volume.source === undefined) addVolume(storage, volume);
    else addVolume(storage, volume, resolveVolume(config, volume.source, layout));
  }
  for (const source of layout >= 2 ? sources : []) {
    for (const { service: owner, target } of listStaleBinds(source, sources)) {
      if (owner !== service) continue;
      const volume = { type: 'bind', source: source.path, target, read_only: true };
      const { path, volume: sharedVolume } = locateCopy(context, source);
      if (sharedVolume === undefined) storage.mounts.push(toMount(volume, path));
      else addBind(context, volume, source);
    }
  }
  for (const { target, file, content = '', uid = '0', gid = '0', mode = 0o444 } of files) {
    // Like Compose, this ignores the owner and the mode of a file that exists on the host.
    if (file !== undefined) {
      const source = { path: file, exists: true, binds: [{ service, target }], isCopied: false };
      addBind(context, { type: 'bind', source: file, target, read_only: true }, source);
      continue;
    }
    const path = `${fileDir}/${toFileName(target)}`;
    storage.files.push({
      path,
      text: content,
      owner: `${uid}:${gid}`,
      mode: typeof mode === 'number' ? mode.toString(8) : mode,
    });
    storage.mounts.push({ Type: 'bind', Source: path, Target: target });
  }
  const targets = [
    ...[...volumes, ...files].map(({ target }) => target),
    ...tmpfs.map((text) => text.replace(/:.*/, '')),
  ].map(normalizeTarget);
  for (const target of new Set(Object.keys(image.config.Volumes ?? {}).map(normalizeTarget)))
    if (!targets.includes(target)) addVolume(storage, { type: 'volume', target });
  return storage;
}

function addBind(context: BindContext, volume: Volume, bind: BindSource): void {
  const { mounts, hostMounts, copies, entries, shared } = context.storage;
  const target = normalizeTarget(volume.target);
  const root = findRoot(bind);
  const { original, path, volume: sharedVolume } = locateCopy(context, root);
  const locate = (dir: string): string => posix.join(dir, posix.relative(root.path, bind.path));
  const isFirst = !hostMounts.some((rule) => rule.endsWith(`:${original}`));
  if (root.exists && isFirst && (bind === root || sharedVolume !== undefined)) {
    hostMounts.push(`${bind === root ? volume.source : root.path}:${original}`);
    if (root.isCopied && context.layout >= 3) copies.push({ source: original, path });
  }
  mounts.push(toMount(volume, locate(bind.isCopied ? path : original)));
  if (!bind.isCopied) return;
  // Compose would create a missing directory on the host.
  const entry = { target, path: locate(path), source: bind.exists ? locate(original) : '' };
  if (sharedVolume !== undefined) {
    shared.push({ ...entry, volume: sharedVolume, isReadOnly: volume.read_only === true });
    return;
  }
  // The outer copy must be made first, because an existing directory is not filled.
  const index = entries.findIndex((other) => other.path.startsWith(`${entry.path}/`));
  entries.splice(index === -1 ? entries.length : index, 0, entry);
}

/** Returns where the node has the host's files of `root`, and their copy. Only a shared copy has a `volume`. */
function locateCopy(
  { sources, layout }: BindContext,
  root: BindSource,
): { readonly original: string; readonly path: string; readonly volume?: string } {
  if (layout >= 3 && isShared(root, sources)) {
    const volume = `${toFileName(posix.basename(root.path)).slice(0, 40)}-${digest(root.path)}`;
    return { original: `${hostMountDir}/${volume}`, path: locateShared(volume), volume };
  }
  // All mounts of one source must see the same files, so the first one names their copy.
  const name = toFileName(normalizeTarget(root.binds[0]?.target ?? ''));
  const suffix = layout >= 3 || !root.isCopied ? '' : getVersionSuffix(root.path);
  return { original: `${hostMountDir}/${name}`, path: `${composeDiskPath}/${name}${suffix}` };
}

/** The data of a shared volume is in a subdirectory, so that a reset can remove it with its owner and mode. */
function locateShared(volume: string): string {
  return `${composeSharedDir}/${volume}/data`;
}

function addTmpfs({ mounts }: Storage, volume: Volume): void {
  const { size = 0, mode } = volume.tmpfs ?? {};
  mounts.push({ ...toMount(volume), TmpfsOptions: { SizeBytes: Number(size), Mode: mode } });
}

function addVolume(
  { mounts, entries, shared }: Storage,
  volume: Volume,
  named?: NamedVolume,
): void {
  const target = normalizeTarget(volume.target);
  const key = named?.key ?? toFileName(target);
  const path = named?.isShared === true ? locateShared(key) : `${composeDiskPath}/${key}`;
  const entry = { target, path, source: '' };
  if (named?.isShared === true)
    shared.push({ ...entry, volume: key, isReadOnly: volume.read_only === true });
  else entries.push(entry);
  // Docker fills an empty volume with the image's files and owners, even if it is backed by a directory.
  const DriverConfig = { Name: 'local', Options: { type: 'none', o: 'bind', device: path } };
  mounts.push({
    ...toMount(volume, `${named?.isShared === true ? 'shared' : 'disk'}-${key}`),
    VolumeOptions: { NoCopy: volume.volume?.nocopy, DriverConfig },
  });
}

function toMount({ type, target, read_only: isReadOnly = false }: Volume, source?: string): object {
  return { Type: type, Target: normalizeTarget(target), ReadOnly: isReadOnly, Source: source };
}

/** The copies of older layouts follow no edit. A small file is usually a configuration, so it gets a new copy. */
function getVersionSuffix(source: string): string {
  const content = tryOrUndefined(() => readLimitedSync(source, configBytesMax));
  return content === undefined ? '' : `-${digest(content)}`;
}

function digest(content: string | Buffer): string {
  return createHash('sha256').update(content).digest('hex').slice(0, 8);
}

/** Turns /var/lib/db into _var_lib_db. Other special characters are escaped, so that the name is valid for a volume. */
function toFileName(target: string): string {
  return target
    .replaceAll(/[^a-z\d./-]/giu, (char) => `.x${char.codePointAt(0)?.toString(16)}.`)
    .replaceAll('/', '_');
}
