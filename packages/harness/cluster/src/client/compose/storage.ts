// Decides where the files of a container are on its node. Every mount that the container can write to is on the
// node's disk or in a shared volume, and the node sees the user's own files only through read-only mounts.
import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { readLimitedSync, tryOrUndefined } from '@corral/kit';
import { composeDiskPath, composeSharedDir } from '../../model/plan/compose-plan.js';
import { listBindSources, listStalePaths } from './binds.js';
import type { BindSource } from './binds.js';
import { listFiles, normalizeTarget } from './config.js';
import type { ComposeConfig, Service, Volume } from './config.js';
import type { ServiceImage } from './images.js';
import { resolveVolume } from './volumes.js';
import type { NamedVolume } from './volumes.js';

export type Storage = {
  /** The mounts in the request that creates the container. */
  readonly mounts: object[];
  /** The read-only mounts of the node, as HOST_PATH:NODE_PATH. */
  readonly hostMounts: string[];
  /** The entries to create on the disk, each as a copy of `source` or else as an empty directory. */
  readonly entries: { readonly target: string; readonly path: string; readonly source: string }[];
  /** The mounts of shared volumes, each with its directory on the node. */
  readonly shared: {
    readonly target: string;
    readonly volume: string;
    readonly path: string;
    readonly isReadOnly: boolean;
  }[];
  /** The configs and secrets that have no file on the host. */
  readonly files: {
    readonly path: string;
    readonly text: string;
    readonly owner: string;
    readonly mode: string;
  }[];
};

const configBytesMax = 1024 * 1024;
const hostMountDir = '/mnt/compose';
const fileDir = '/var/lib/corral-compose/files';

/** For `sharesMounts`, see `ComposePlan`. */
export function planStorage(
  config: ComposeConfig,
  service: Service,
  image: ServiceImage,
  sharesMounts = true,
): Storage {
  const storage: Storage = { mounts: [], hostMounts: [], entries: [], shared: [], files: [] };
  const { volumes = [], tmpfs = [] } = service;
  const files = listFiles(config, service);
  const sources = listBindSources(service, sharesMounts);
  for (const volume of volumes) {
    const target = normalizeTarget(volume.target);
    const bind = sources.find(({ targets }) => targets.includes(target));
    if (bind !== undefined) addBind(storage, volume, bind);
    else if (volume.type === 'tmpfs') addTmpfs(storage, volume);
    else if (volume.source === undefined) addVolume(storage, volume);
    else addVolume(storage, volume, resolveVolume(config, volume.source, sharesMounts));
  }
  // A missing source has no mount point in the read-only mount. `listFindings` warns of that.
  for (const source of sources.filter(({ exists }) => exists && sharesMounts)) {
    for (const target of listStalePaths(source, sources, service))
      storage.mounts.push(toMount({ type: 'bind', target, read_only: true }, locateCopy(source)));
  }
  for (const { target, file, content = '', uid = '0', gid = '0', mode = 0o444 } of files) {
    // Like Compose, this ignores the owner and the mode of a file that exists on the host.
    if (file !== undefined) {
      const source = { path: file, exists: true, targets: [target], isCopied: false };
      addBind(storage, { type: 'bind', source: file, target, read_only: true }, source);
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

function addBind({ mounts, hostMounts, entries }: Storage, volume: Volume, bind: BindSource): void {
  const target = normalizeTarget(volume.target);
  const name = getBindName(bind);
  // Compose would create a missing directory on the host.
  const original = bind.exists ? locateOriginal(bind) : '';
  if (bind.exists && bind.parent === undefined && name === toFileName(target))
    hostMounts.push(`${volume.source}:${original}`);
  mounts.push(toMount(volume, bind.isCopied ? locateCopy(bind) : original));
  if (!bind.isCopied) return;
  const entry = { target, path: locateCopy(bind), source: original };
  // The outer copy must be made first, because an existing directory is not filled.
  const index = entries.findIndex(({ path }) => path.startsWith(`${entry.path}/`));
  entries.splice(index === -1 ? entries.length : index, 0, entry);
}

/** All mounts of one source must see the same files, so the first one names their copy. */
function getBindName({ targets: [first = ''] }: BindSource): string {
  return toFileName(normalizeTarget(first));
}

function locateOriginal(bind: BindSource): string {
  const { path, parent } = bind;
  return parent === undefined
    ? `${hostMountDir}/${getBindName(bind)}`
    : posix.join(locateOriginal(parent), posix.relative(parent.path, path));
}

function locateCopy(bind: BindSource): string {
  const { path, parent } = bind;
  return parent === undefined
    ? `${composeDiskPath}/${getBindName(bind)}${getVersionSuffix(path)}`
    : posix.join(locateCopy(parent), posix.relative(parent.path, path));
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
  const { key = toFileName(target), isShared = false } = named ?? {};
  // The data of a shared volume is in a subdirectory, so that a reset can remove it with its owner and mode.
  const path = isShared ? `${composeSharedDir}/${key}/data` : `${composeDiskPath}/${key}`;
  if (isShared) shared.push({ target, volume: key, path, isReadOnly: volume.read_only === true });
  else entries.push({ target, path, source: '' });
  // Docker fills an empty volume with the image's files and owners, even if it is backed by a directory.
  const DriverConfig = { Name: 'local', Options: { type: 'none', o: 'bind', device: path } };
  mounts.push({
    ...toMount(volume, `${isShared ? 'shared' : 'disk'}-${key}`),
    VolumeOptions: { NoCopy: volume.volume?.nocopy, DriverConfig },
  });
}

function toMount({ type, target, read_only: isReadOnly = false }: Volume, source?: string): object {
  return { Type: type, Target: normalizeTarget(target), ReadOnly: isReadOnly, Source: source };
}

/** A small file is usually a configuration, so an edit must lead to a new copy. */
function getVersionSuffix(source: string): string {
  const content = tryOrUndefined(() => readLimitedSync(source, configBytesMax));
  return content === undefined
    ? ''
    : `-${createHash('sha256').update(content).digest('hex').slice(0, 8)}`;
}

/** Turns /var/lib/db into _var_lib_db. Other special characters are escaped, so that the name is valid for a volume. */
function toFileName(target: string): string {
  return target
    .replaceAll(/[^a-z\d./-]/giu, (char) => `.x${char.codePointAt(0)?.toString(16)}.`)
    .replaceAll('/', '_');
}
