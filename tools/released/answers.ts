// Records the shape of a cluster's responses: the HTTP routes of its servers, and the JSON output
// of `corral`.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Maps a request ("GET /v2/keys/a") or a command ("corral status") to its HTTP status, if it has
 * one, and its JSON fields with their types ("node.key string").
 */
export type Answers = Readonly<Record<string, readonly string[]>>;

const config = `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/0123456789abcdef0123456789abcdef
    listen-client-urls: http://$private_ipv4:2379
`;
const central = `${config}    listen-peer-urls: http://$private_ipv4:2380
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

/** Boots a cluster of local processes with the programs built in `root`, records its responses, and removes it. */
export async function listAnswers(root: string): Promise<Answers> {
  const home = mkdtempSync(join(tmpdir(), 'corral-released-'));
  const name = `released-${process.pid}`;
  const answers: Record<string, readonly string[]> = {};
  const corral = async (...words: string[]): Promise<unknown> => {
    const text = await run(join(root, 'packages/cli/bin/corral'), words, home);
    answers[`corral ${words[0] === 'node' ? `node ${words[1]}` : words[0]}`] = fieldsOf(text);
    return text;
  };
  const ask = async (server: string, base: string, routes: string): Promise<void> => {
    for (const route of routes.split(/\||\n\s*/)) {
      const [method = '', path = ''] = route.split(' ');
      const token = /[^/]+$/.exec(base)?.[0] ?? '';
      const url = new URL(path.replace('TOKEN', token), base);
      // Do not follow redirects, because their targets are not part of this route.
      const response = await fetch(url, { method, redirect: 'manual' });
      const fields = fieldsOf(parsed(await response.text()));
      answers[`${server}: ${route}`] = [`status ${response.status}`, ...fields];
    }
  };
  let isUp = false;
  try {
    writeFileSync(join(home, 'central.yaml'), central);
    writeFileSync(join(home, 'worker.yaml'), `${config}    proxy: on\n`);
    const files = ['central', 'worker'].flatMap((role) => [
      '--cloud-config',
      `${role}=${join(home, `${role}.yaml`)}`,
    ]);
    const size = ['--central', '1', '--workers', '1', '--runtime', 'process'];
    await corral('up', name, ...size, ...files, '-o', 'json');
    isUp = true;
    const status = (await corral('status', name, '-o', 'json')) as Status;
    await corral('ls', '-o', 'json');
    await corral('node', 'ls', '-n', name, '-o', 'json');
    await corral('node', 'inspect', 'n1', '-n', name, '-o', 'json');
    await corral('version', '-o', 'json');
    const [member, worker] = status.nodes;
    await ask('store', member?.clientUrls[0] ?? '', storeRoutes);
    await ask('peer', member?.peerUrls[0] ?? '', peerRoutes);
    await ask('proxy', worker?.clientUrls[0] ?? '', proxyRoutes);
    const { url, token } = status.discovery;
    await ask(
      'discovery',
      `${url.replace(/\/$/, '').replace(`/${token}`, '')}/${token}`,
      discoveryRoutes,
    );
  } finally {
    if (isUp) await corral('down', name, '-o', 'json');
    rmSync(home, { recursive: true, force: true });
  }
  return answers;
}

type Status = {
  readonly nodes: readonly {
    readonly clientUrls: readonly string[];
    readonly peerUrls: readonly string[];
  }[];
  readonly discovery: { readonly url: string; readonly token: string };
};

function run(file: string, words: readonly string[], home: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, CORRAL_HOME: home };
    execFile(file, [...words], { env, maxBuffer: 2 ** 26 }, (error, stdout, stderr) => {
      if (error === null) resolve(parsed(stdout));
      else reject(new Error(`corral ${words.join(' ')}: ${stderr}${stdout}`, { cause: error }));
    });
  });
}

function parsed(text: string): unknown {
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
function fieldsOf(value: unknown): readonly string[] {
  const found = new Set<string>();
  const visit = (one: unknown, path: string): void => {
    if (one === null || one === undefined) return;
    if (Array.isArray(one)) one.forEach((item) => visit(item, `${path}[]`));
    else if (typeof one !== 'object') found.add(`${path || '.'} ${typeof one}`);
    else {
      for (const [key, item] of Object.entries(one)) {
        // Some responses use member IDs as keys, so replace these with a wildcard.
        const name = /^[0-9a-f]{12,16}$/.test(key) ? '*' : key;
        if (item === null) found.add(`${path}.${name}`);
        visit(item, `${path}.${name}`);
      }
    }
  };
  visit(value, '');
  return [...found].sort();
}
