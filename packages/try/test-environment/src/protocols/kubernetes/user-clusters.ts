// Finds the API servers in the user's own kubeconfig files. Corral replaces KUBECONFIG, but code that reads
// ~/.kube/config directly still finds those servers.
import { lookup } from 'node:dns/promises';
import { delimiter, join, resolve } from 'node:path';
import {
  decodeText,
  readLimitedSync,
  systemClock,
  unbracketHost,
  normalizeHost,
} from '@corral/kit';
import { parse } from 'yaml';
import type { Context } from '../../context/context.js';
import type { ForeignServer } from '../../foreign-servers/foreign-servers.js';

type Kubeconfig = {
  readonly clusters?: readonly {
    readonly name?: string;
    readonly cluster?: { readonly server?: string };
  }[];
};

const kubeconfigBytesMax = 16 * 1024 * 1024;
/**
 * The timeout for resolving a server's host name. For a cluster behind a disconnected VPN, the lookup may take
 * a long time to fail.
 */
const lookupTimeoutMs = 2_000;

/** Lists the API servers in ~/.kube/config and KUBECONFIG. It resolves their host names, but sends them nothing. */
export async function listUserClusters({
  environment: { HOME, KUBECONFIG = '' },
  folder: cwd,
}: Pick<Context, 'environment' | 'folder'>): Promise<readonly ForeignServer[]> {
  const paths = [HOME ? join(HOME, '.kube', 'config') : '', ...KUBECONFIG.split(delimiter)];
  const files = new Set(paths.filter((path) => path !== '').map((path) => resolve(cwd, path)));
  const servers = [...files].flatMap(readClusters).map(async ({ file, name, url }) =>
    (await resolveHost(unbracketHost(url.hostname))).map((host): ForeignServer => ({
      host,
      port: Number(url.port || (url.protocol === 'http:' ? 80 : 443)),
      name: `a cluster in ${file}`,
      remedies: [
        `make the tests read KUBECONFIG, or use envtest's configuration, instead of the cluster "${name}"`,
      ],
    })),
  );
  return (await Promise.all(servers)).flat();
}

function readClusters(
  file: string,
): readonly { readonly file: string; readonly name: string; readonly url: URL }[] {
  try {
    const text = decodeText(readLimitedSync(file, kubeconfigBytesMax));
    const { clusters = [] } = parse(text, { uniqueKeys: false, logLevel: 'error' }) as Kubeconfig;
    return clusters.flatMap(({ name = '', cluster }) => {
      const server = cluster?.server ?? '';
      // client-go also accepts a server without a scheme.
      const url = server.includes('://') ? server : `https://${server}`;
      return URL.canParse(url) ? { file, name, url: new URL(url) } : [];
    });
  } catch {
    // Ignore a missing or invalid file, because the tests cannot use it either.
    return [];
  }
}

async function resolveHost(hostname: string): Promise<readonly string[]> {
  const timeout = new AbortController();
  const addresses = await Promise.race([
    lookup(hostname, { all: true }),
    systemClock.sleep(lookupTimeoutMs, { signal: timeout.signal }).then(() => []),
  ]).catch(() => []);
  timeout.abort();
  return addresses.map(({ address }) => normalizeHost(address));
}
