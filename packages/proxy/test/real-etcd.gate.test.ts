// Runs `etcd2 --proxy on` and `--proxy readonly` as processes in front of Debian's etcd, with the
// real etcdctl. Also checks that etcd's own proxy can use our data directory.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock, poll } from '@corral/kit';
import { connectionRefusedUrl } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openRequest, sendRequest } from './support/fixture.js';

const [realEtcd, realEtcdctl] = ['/usr/bin/etcd', '/usr/bin/etcdctl'];
const ourEtcd = join(import.meta.dirname, '../../../node_modules/.bin/etcd2');
const missing = [realEtcd, realEtcdctl].filter((program) => !existsSync(program));
if (missing.length > 0)
  console.log(`proxy: no ${missing.join(', ')}, so the tests against a real etcd are skipped`);

type RunningProcess = { readonly url: string; stop(): Promise<void> };

async function startProcess(
  program: string,
  url: string,
  args: readonly string[],
): Promise<RunningProcess> {
  const child = spawn(program, ['--listen-client-urls', url, ...args], {
    stdio: 'ignore',
    env: { PATH: process.env['PATH'] },
  });
  const exited = once(child, 'exit');
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
  };
  try {
    await poll(
      () =>
        sendRequest(url, '/health').then(
          (response) => (response.text.includes('true') ? true : undefined),
          () => undefined,
        ),
      { clock: systemClock, what: `${program} ${args.join(' ')}`, timeoutMs: 40_000 },
    );
  } catch (error) {
    await stop();
    throw error;
  }
  return { url, stop };
}

function etcdctl(url: string, ...args: string[]): Promise<{ code: number; stdout: string }> {
  const env = { ETCDCTL_API: '2', ETCDCTL_ENDPOINTS: url };
  return new Promise((resolve) => {
    execFile(realEtcdctl, ['--no-sync', ...args], { env }, (error, stdout) => {
      resolve({ code: error === null ? 0 : Number(error.code ?? -1), stdout });
    });
  });
}

describe.runIf(missing.length === 0)('proxy in front of a real etcd', () => {
  const running: RunningProcess[] = [];
  let peerUrl = '';
  let memberUrl = '';
  const dataDir = { path: '' };

  async function startProxyProcess(
    program: string,
    mode: string,
    dir: string,
  ): Promise<RunningProcess> {
    const args = ['--name', 'p', '--proxy', mode, '--data-dir', dir];
    args.push('--initial-cluster', `m1=${peerUrl}`);
    if (program === realEtcd) args.push('--enable-v2');
    const instance = await startProcess(program, await connectionRefusedUrl(), args);
    running.push(instance);
    return instance;
  }

  beforeAll(async () => {
    dataDir.path = mkdtempSync(join(tmpdir(), 'corral-proxy-'));
    [memberUrl, peerUrl] = [await connectionRefusedUrl(), await connectionRefusedUrl()];
    const args = ['--name', 'm1', '--enable-v2', '--data-dir', join(dataDir.path, 'm1')];
    args.push('--advertise-client-urls', memberUrl, '--listen-peer-urls', peerUrl);
    args.push('--initial-advertise-peer-urls', peerUrl, '--initial-cluster', `m1=${peerUrl}`);
    running.push(await startProcess(realEtcd, memberUrl, args));
  });
  afterAll(async () => {
    for (const instance of running) await instance.stop();
    rmSync(dataDir.path, { recursive: true, force: true });
  });

  it("works with etcdctl, and writes a data directory that etcd's own proxy can reuse", async () => {
    const dir = join(dataDir.path, 'rw');
    const ours = await startProxyProcess(ourEtcd, 'on', dir);

    const set = await etcdctl(ours.url, 'set', '/a', '1');
    const directGet = await etcdctl(memberUrl, 'get', '/a');
    const { response } = await openRequest(ours.url, '/v2/keys/a?wait=true');
    await etcdctl(memberUrl, 'set', '/a', '2');
    const [event] = (await once(response, 'data')) as [Buffer];
    const savedPeers = readFileSync(join(dir, 'proxy', 'cluster'), 'utf8');
    await ours.stop();
    const theirs = await startProxyProcess(realEtcd, 'on', dir);
    const proxiedGet = await etcdctl(theirs.url, 'get', '/a');

    expect([set, directGet, proxiedGet]).toEqual([
      { code: 0, stdout: '1\n' },
      { code: 0, stdout: '1\n' },
      { code: 0, stdout: '2\n' },
    ]);
    expect(JSON.parse(event.toString())).toMatchObject({ action: 'set', node: { value: '2' } });
    expect(savedPeers).toBe(`{"PeerURLs":["${peerUrl}"]}`);
  });

  it("serves reads and rejects writes in readonly mode, like etcd's proxy", async () => {
    const ours = await startProxyProcess(ourEtcd, 'readonly', join(dataDir.path, 'ro'));
    const theirs = await startProxyProcess(realEtcd, 'readonly', join(dataDir.path, 'ro-real'));
    await etcdctl(memberUrl, 'set', '/r', '1');

    const results = await Promise.all(
      [ours.url, theirs.url].map(async (url) => {
        const put = await sendRequest(url, '/v2/keys/r', { method: 'PUT', body: 'value=2' });
        const head = await sendRequest(url, '/v2/keys/r', { method: 'HEAD' });
        const list = await sendRequest(url, '/v2/config/local/proxy');
        const get = await etcdctl(url, 'get', '/r');
        const rejectedSet = await etcdctl(url, 'set', '/r', '2');
        const { status, text, headers } = put;
        const length = headers['content-length'];
        return { status, text, length, head: head.status, list: list.text, get, rejectedSet };
      }),
    );

    expect(results[0]).toEqual(results[1]);
    expect(results[0]).toMatchObject({ status: 501, get: { code: 0, stdout: '1\n' } });
  });
});
