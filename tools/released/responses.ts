// Records the shape of a cluster's responses: the HTTP routes of its servers, and the JSON output
// of `corral`.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Maps a request ("GET /v2/keys/a") or a command ("corral status") to the shape of its response. A
 * shape lists the HTTP status, if there is one, and each JSON field with its type ("node.key
 * string").
 */
export type ResponseShapes = Readonly<Record<string, readonly string[]>>;

const baseConfig = `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/0123456789abcdef0123456789abcdef
    listen-client-urls: http://$private_ipv4:2379
`;
const centralConfig = `${baseConfig}    listen-peer-urls: http://$private_ipv4:2380
    initial-advertise-peer-urls: http://$private_ipv4:2380
    advertise-client-urls: http://$private_ipv4:2379
  units:
    - name: etcd2.service
      command: start
      drop_ins:
        - name: 50-profiling.conf
          content: |
            [Service]
            Environment=ETCD_ENABLE_PPROF=true
`;

const storeRoutes = `PUT /v2/keys/a?value=1|PUT /v2/keys/dir/b?value=2&ttl=600|GET /v2/keys/a
  GET /v2/keys/?recursive=true&sorted=true|GET /v2/keys/none|PUT /v2/keys/a?value=2&prevValue=1
  PUT /v2/keys/a?value=3&prevExist=false|POST /v2/keys/dir?value=3|DELETE /v2/keys/a
  GET /v2/keys/a?wait=true&waitIndex=1|GET /v2/members|GET /v2/members/leader|GET /v2/machines
  GET /v2/stats/self|GET /v2/stats/leader|GET /v2/stats/store|GET /v2/auth/enable|GET /v2/auth/users
  GET /v2/auth/roles|GET /version|GET /health|GET /debug/vars|GET /metrics|GET /debug/pprof/`;
const peerRoutes = 'GET /members|GET /version|GET /raft/probing';
const proxyRoutes = 'GET /v2/keys/dir/b|GET /v2/config/local/proxy|GET /metrics|GET /version';
const discoveryRoutes = `GET /|GET /new?size=3|PUT /new|GET /TOKEN|GET /TOKEN/_config/size|GET /health
  GET /metrics|GET /robots.txt`;

/** Boots a temporary cluster with the programs built in `root`. */
export async function listResponseShapes(root: string): Promise<ResponseShapes> {
  const home = mkdtempSync(join(tmpdir(), 'corral-released-'));
  const name = `released-${process.pid}`;
  const shapes: Record<string, readonly string[]> = {};
  const corral = async (...args: string[]): Promise<unknown> => {
    const output = await run(join(root, 'packages/cli/bin/corral'), args, home);
    shapes[`corral ${args[0] === 'node' ? `node ${args[1]}` : args[0]}`] = listFields(output);
    return output;
  };
  const recordRoutes = async (server: string, baseUrl: string, routes: string): Promise<void> => {
    for (const route of routes.split(/\||\n\s*/)) {
      const [method = '', path = ''] = route.split(' ');
      const token = /[^/]+$/.exec(baseUrl)?.[0] ?? '';
      const url = new URL(path.replace('TOKEN', token), baseUrl);
      // Do not follow redirects, because their targets are not part of this route.
      const response = await fetch(url, { method, redirect: 'manual' });
      const fields = listFields(tryParseJson(await response.text()));
      shapes[`${server}: ${route}`] = [`status ${response.status}`, ...fields];
    }
  };
  let isUp = false;
  try {
    writeFileSync(join(home, 'central.yaml'), centralConfig);
    writeFileSync(join(home, 'worker.yaml'), `${baseConfig}    proxy: on\n`);
    const configFlags = ['central', 'worker'].flatMap((role) => [
      '--cloud-config',
      `${role}=${join(home, `${role}.yaml`)}`,
    ]);
    const sizeFlags = ['--central', '1', '--workers', '1', '--runtime', 'process'];
    await corral('up', name, ...sizeFlags, ...configFlags, '-o', 'json');
    isUp = true;
    const status = (await corral('status', name, '-o', 'json')) as Status;
    await corral('ls', '-o', 'json');
    await corral('node', 'ls', '-n', name, '-o', 'json');
    await corral('node', 'inspect', 'n1', '-n', name, '-o', 'json');
    await corral('version', '-o', 'json');
    const [member, worker] = status.nodes;
    await recordRoutes('store', member?.clientUrls[0] ?? '', storeRoutes);
    await recordRoutes('peer', member?.peerUrls[0] ?? '', peerRoutes);
    await recordRoutes('proxy', worker?.clientUrls[0] ?? '', proxyRoutes);
    const { url, token } = status.discovery;
    await recordRoutes(
      'discovery',
      `${url.replace(/\/$/, '').replace(`/${token}`, '')}/${token}`,
      discoveryRoutes,
    );
  } finally {
    if (isUp) await corral('down', name, '-o', 'json');
    rmSync(home, { recursive: true, force: true });
  }
  return shapes;
}

type Status = {
  readonly nodes: readonly {
    readonly clientUrls: readonly string[];
    readonly peerUrls: readonly string[];
  }[];
  readonly discovery: { readonly url: string; readonly token: string };
};

function run(file: string, args: readonly string[], home: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, CORRAL_HOME: home };
    execFile(file, [...args], { env, maxBuffer: 2 ** 26 }, (error, stdout, stderr) => {
      if (error === null) resolve(tryParseJson(stdout));
      else reject(new Error(`corral ${args.join(' ')}: ${stderr}${stdout}`, { cause: error }));
    });
  });
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Lists the fields of a JSON value as "nodes[].raft.term number". A null field is listed without a
 * type, because its type is unknown.
 */
function listFields(value: unknown): readonly string[] {
  const fields = new Set<string>();
  const visit = (current: unknown, path: string): void => {
    if (current === null || current === undefined) return;
    if (Array.isArray(current)) current.forEach((item) => visit(item, `${path}[]`));
    else if (typeof current !== 'object') fields.add(`${path || '.'} ${typeof current}`);
    else {
      for (const [key, item] of Object.entries(current)) {
        // Some responses use member IDs as keys, so replace these with a wildcard.
        const name = /^[0-9a-f]{12,16}$/.test(key) ? '*' : key;
        if (item === null) fields.add(`${path}.${name}`);
        visit(item, `${path}.${name}`);
      }
    }
  };
  visit(value, '');
  return [...fields].sort();
}
