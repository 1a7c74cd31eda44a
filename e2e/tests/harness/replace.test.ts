// Tests `--replace` through the CLI: the user's programs run in their slots, and every command tells the truth about them.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterStatus } from '@corral/cluster';
import { describe, expect, it, onTestFinished } from 'vitest';
import { canBoot, describeEachRuntime } from '../../support/each-runtime.js';
import { createHome, run } from '../../support/installed-commands.js';

const repoRoot = join(import.meta.dirname, '../../..');
const exampleProxy = readFileSync(join(repoRoot, 'examples/components/proxy.mjs'), 'utf8');

/** Keeps the registrations of one member, and says so in its log. */
const discoveryService = `import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { greeting } from './greeting.mjs';
const nodes = [];
const [host, port] = process.env.DISC_ADDR.split(':');
createServer(async (request, response) => {
  const key = request.url.split('?')[0];
  const indexes = { createdIndex: 2, modifiedIndex: 2 };
  let node = { key, dir: true, nodes, ...indexes };
  if (key.endsWith('/size')) node = { key, value: process.env.DISC_TOKEN.split(/[=,]/)[1], ...indexes };
  else if (request.method === 'PUT')
    nodes.push((node = { key, value: new URLSearchParams(await text(request)).get('value'), ...indexes }));
  response.writeHead(request.method === 'PUT' ? 201 : 200, { 'x-etcd-index': 2 });
  response.end(JSON.stringify({ action: 'get', node }));
}).listen(Number(port), host, () => console.log(greeting));
`;

/** Connects to the first member's own address, which no relay of a process node sees. */
const forwarder = `import { connect, createServer } from 'node:net';
const { hostname } = new URL(process.env.ETCD_LISTEN_CLIENT_URLS);
createServer((client) => {
  const member = connect(2379, hostname.replace(/\\d+$/, '1'));
  client.on('error', () => member.destroy()).pipe(member.on('error', () => client.destroy())).pipe(client);
}).listen(2379, hostname);
`;

function createProject() {
  const home = createHome(onTestFinished);
  const tryCorral = async (...args: readonly string[]) => {
    const { code, stdout, stderr } = await run(home, 'corral', ...args);
    return { code, output: `${stderr}${stdout}`, stdout };
  };
  const corral = async (...args: readonly string[]) => {
    const result = await tryCorral(...args);
    expect(result.code, `corral ${args.join(' ')}: ${result.output}`).toBe(0);
    return result;
  };
  onTestFinished(async () => {
    await tryCorral('down', 'default');
  });
  return {
    home,
    corral,
    tryCorral,
    write: (name: string, text: string) => writeFileSync(join(home, name), text),
    status: async () => JSON.parse((await corral('status', '-o', 'json')).stdout) as ClusterStatus,
    /** Whether a write through the node's own etcd succeeds. */
    canWrite: async (node: string) => {
      const script = 'curl -sf -m 3 -X PUT -d value=1 "$ETCDCTL_ENDPOINTS/v2/keys/a"';
      return (await tryCorral('exec', node, '--', 'sh', '-c', script)).code === 0;
    },
  };
}

describeEachRuntime('--replace on %s nodes', (runtime) => {
  const up = ['up', '--runtime', runtime, '--central', '1'];

  it('runs a proxy that link faults reach, and deploys only working edits of it', async () => {
    const { home, corral, tryCorral, write, status, canWrite } = createProject();
    write('my proxy.mjs', `console.log('first version');\n${exampleProxy}`);
    write('corral.yaml', 'workers: 1\nreplace: { proxy: my proxy.mjs }\n');
    await corral(...up);

    expect((await corral('status')).output).toContain('proxy is my proxy.mjs');
    expect(await canWrite('w1')).toBe(true);
    expect((await corral('fault', 'isolate', 'w1')).output).not.toContain('warning');
    expect(await canWrite('w1')).toBe(false);
    await corral('fault', 'heal', '--all');
    expect((await corral('dev', 'kv-raft')).output).toMatch(/w1 runs \S.*my proxy.mjs: skipped/);

    write('my proxy.mjs', `console.log('second version');\n${exampleProxy}`);
    expect((await corral('status')).output).toContain('to deploy it: corral dev proxy');
    expect((await corral('dev', 'proxy')).stdout).toMatch(/^proxy \w+ is live on w1 ·/);
    expect((await corral('status')).output).not.toContain('corral dev proxy');

    write('my proxy.mjs', `throw new Error('a broken version');`);
    const broken = await tryCorral('dev', 'proxy');
    expect(broken.output).toMatch(/w1 was rolled back[^]*a broken version/);
    await corral('node', 'add', '--role', 'worker');
    await corral('fault', 'kill', 'w1');
    await corral('fault', 'heal', '--all');
    const [, first, added] = (await status()).nodes;
    expect(added?.dev).toEqual({ proxy: first?.dev['proxy'] });
    expect((await corral('logs', 'w2')).stdout).toContain('second version');
    expect([await canWrite('w1'), await canWrite('w2')]).toEqual([true, true]);

    write('my proxy.mjs', `console.log('third version');\n${exampleProxy}`);
    await corral('stop');
    await corral('start');
    expect((await corral('logs', 'w1')).stdout).toContain('third version');
    rmSync(join(home, 'my proxy.mjs'));
    expect((await corral('status', '-n', 'default')).output).toContain('no longer exists');
  });

  it('runs a discovery service from a directory, behind the public URL', async () => {
    const { home, corral, write, status } = createProject();
    mkdirSync(join(home, 'service'));
    write('service/run.mjs', discoveryService);
    write('service/greeting.mjs', `export const greeting = 'first version';`);
    write(
      'central.yaml',
      `#cloud-config
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/own
    listen-client-urls: http://$private_ipv4:2379
`,
    );
    const options = ['--workers', '0', '--cloud-config', 'central=central.yaml'];
    await corral(...up, ...options, '--replace', 'discovery-service=service');
    const url = `${(await status()).discovery?.url}/own`;

    expect(await (await fetch(url)).text()).toContain(':2380');
    await corral('fault', 'kill', 'discovery');
    await expect(fetch(url)).rejects.toThrow('fetch failed');
    await corral('fault', 'heal', '--all');
    write('service/greeting.mjs', `export const greeting = 'second version';`);
    await corral('dev', 'discovery');

    expect((await corral('logs', 'discovery')).stdout.match(/\w+ version/g)).toEqual([
      'first version',
      'first version',
      'second version',
    ]);
  });

  it("runs a store behind Corral's proxy", async () => {
    const { corral, write, canWrite } = createProject();
    write('store', '#!/bin/sh\necho my store\nETCD_ENABLE_V3=true exec etcd2\n');
    await corral(...up, '--central', '3', '--workers', '1', '--replace', 'kv-raft=store');

    await corral('fault', 'isolate', 'w1');
    expect(await canWrite('w1')).toBe(false);
    await corral('fault', 'heal', '--all');
    await corral('etcdctl', 'put', 'color', 'red');
    write('store', '#!/bin/sh\necho my new store\nETCD_ENABLE_V3=true exec etcd2\n');

    expect((await corral('dev', 'kv-raft')).stdout).toMatch(/is live on n\d n\d n\d ·/);
    expect((await corral('logs', 'n2')).stdout).toContain('my new store');
    expect((await corral('exec', 'w1', '--', 'etcdctl', 'put', 'size', '1')).stdout).toContain(
      'OK',
    );
    expect((await corral('etcdctl', 'get', 'color')).stdout).toContain('red');
  });

  it.for(['proxy', 'discovery-service'])('names the missing interpreter of a %s', async (name) => {
    const { tryCorral, write } = createProject();
    write('program', '#!/usr/bin/env -S no-such-language -u\n');

    const { code, output } = await tryCorral(
      ...up,
      '--workers',
      '1',
      '--replace',
      `${name}=program`,
    );

    expect(code).not.toBe(0);
    expect(output).toContain('program needs no-such-language, which the node lacks');
  });
});

describe.runIf(canBoot('process'))('on process nodes', () => {
  const up = ['up', '--runtime', 'process', '--central', '1', '--workers', '2'];

  it('refuses a link fault that would miss a proxy which bypasses the relays', async () => {
    const { corral, tryCorral, write } = createProject();
    write('forwarder.mjs', forwarder);
    await corral(...up, '--central', '3', '--replace', 'proxy=forwarder.mjs');

    const refused = await tryCorral('fault', 'isolate', 'n2');

    expect(refused.code).not.toBe(0);
    expect(refused.output).toContain('--runtime docker');
    await corral('fault', 'partition', 'n1', '/', 'n2');
  });

  it("deploys Corral's proxy only to the workers that run it", async () => {
    const { corral, tryCorral, write, status } = createProject();
    write(
      'w2.yaml',
      `#cloud-config
write_files:
  - path: /opt/forwarder.mjs
    content: ${JSON.stringify(forwarder)}
coreos:
  etcd2:
    listen-client-urls: http://$private_ipv4:2379
    proxy: on
  units:
    - name: etcd2.service
      drop-ins:
        - name: own.conf
          content: |
            [Service]
            Type=simple
            ExecStart=
            ExecStart=/usr/bin/env node /opt/forwarder.mjs
`,
    );
    await corral(...up, '--cloud-config', 'w2=w2.yaml');
    const [before] = (await status()).nodes;

    const { output } = await corral('dev', 'proxy');

    expect(output).toMatch(/w2 runs another program[^]*is live on w1 ·/);
    expect((await status()).nodes[0]).toMatchObject({ name: 'n1', pid: before?.pid, dev: {} });
    expect((await tryCorral('dev', 'proxy', 'w2')).code).not.toBe(0);
    expect((await tryCorral('fault', 'isolate', 'w2')).output).toContain('--runtime docker');
    expect((await corral('dev', '--reset', 'proxy')).stdout).toContain('on w1 ·');
    expect((await corral('fault', 'isolate', 'n1')).output).toContain('not that of etcd2.service');
  });
});
