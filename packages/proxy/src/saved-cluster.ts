// The files in DATA/proxy. `cluster` holds the peer URLs in etcd's format. `cluster-id`, which etcd
// ignores, identifies the cluster that those peers belonged to.
import { closeSync, existsSync, fsyncSync, openSync, renameSync, writeSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { CodedError, decodeText, errorMessage, makeDirs, readLimitedSync } from '@corral/kit';

const fileBytesMax = 1024 * 1024;

export class ProxyError extends CodedError<'E_PROXY_DATA' | 'E_PROXY_LISTEN'> {}

export function peersFile(dataDir: string): string {
  return join(dataDir, 'proxy', 'cluster');
}

/**
 * Reads the saved peer URLs. Returns undefined if the file is missing or its list is empty, so
 * that the configured peers are used instead. Throws ProxyError.
 */
export function loadPeerUrls(dataDir: string): readonly string[] | undefined {
  const file = peersFile(dataDir);
  if (!existsSync(file)) return undefined;
  try {
    // Match the field name case-insensitively, as etcd does.
    const parsed: unknown = JSON.parse(decodeText(readLimitedSync(file, fileBytesMax)));
    const fields = Object.entries((parsed ?? {}) as Readonly<Record<string, unknown>>);
    const urls = fields.find(([name]) => name.toLowerCase() === 'peerurls')?.[1];
    if (!Array.isArray(urls)) throw new Error('it has no PeerURLs');
    return urls.length === 0 ? undefined : urls.map(String);
  } catch (error) {
    throw new ProxyError(
      'E_PROXY_DATA',
      `cannot read ${file}: ${errorMessage(error)}. Delete the file to use the ` +
        'peers from --initial-cluster or --discovery',
      { cause: error },
    );
  }
}

/** Throws ProxyError. */
export function savePeerUrls(dataDir: string, peerUrls: readonly string[]): void {
  replaceFile(peersFile(dataDir), JSON.stringify({ PeerURLs: peerUrls }));
}

/** Returns undefined if the ID cannot be read, as in a directory from etcd or an earlier release. */
export function loadClusterId(dataDir: string): string | undefined {
  try {
    const text = decodeText(readLimitedSync(clusterIdFile(dataDir), fileBytesMax));
    return /^[0-9a-f]{1,16}$/i.exec(text.trim())?.[0];
  } catch {
    return undefined;
  }
}

/** Throws ProxyError. */
export function saveClusterId(dataDir: string, clusterId: string): void {
  replaceFile(clusterIdFile(dataDir), clusterId);
}

function clusterIdFile(dataDir: string): string {
  return join(dataDir, 'proxy', 'cluster-id');
}

function replaceFile(path: string, text: string): void {
  try {
    const firstNewDir = makeDirs(dirname(path), 0o700);
    const file = openSync(`${path}.bak`, 'w', 0o600);
    try {
      writeSync(file, text);
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameSync(`${path}.bak`, path);
    // Sync the directories, so that the file survives a power loss. Without the file, the proxy cannot start
    // while the discovery service is down.
    syncDirectories(resolve(dirname(path)), dirname(resolve(firstNewDir ?? dirname(path))));
  } catch (error) {
    throw new ProxyError('E_PROXY_DATA', `cannot write ${path}: ${errorMessage(error)}`, {
      cause: error,
    });
  }
}

/** Syncs `path` and its parents, up to and including `last`. */
function syncDirectories(path: string, last: string): void {
  const dir = openSync(path, 'r');
  try {
    fsyncSync(dir);
  } finally {
    closeSync(dir);
  }
  if (path.length > last.length) syncDirectories(dirname(path), last);
}
