// Runs etcd2 as a process, and tests its startup errors and how it exits.
import { spawnSync } from 'node:child_process';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { etcd2Bin, createMemberConfigs, spawnEtcd2, stableLeaderArgs } from '../support/etcd2.js';
import type { Etcd2, MemberConfig } from '../support/etcd2.js';
import {
  sendRawRequest,
  sendForm,
  get,
  listMembers,
  parseV2Response,
} from '../support/api/exchange.js';
import { waitForStartup, singleMemberArgs, temporaryDirectory } from '../support/member.js';

describe('etcd2 startup errors', () => {
  it('exits with 2 and suggests the right name for a misspelled flag', async () => {
    await using etcd2 = spawnEtcd2(['-listen-client-url', 'http://127.0.0.1:0']);

    expect(await etcd2.waitForExit()).toBe(2);
    expect(etcd2.stderr().split('\n')[0]).toBe(
      'flag provided but not defined: -listen-client-url. Did you mean -listen-client-urls?',
    );
    expect(etcd2.stdout()).toBe('');
  });

  it('exits with 1 for a certificate without a key', async () => {
    await using etcd2 = spawnEtcd2([], { ETCD_CERT_FILE: '/tmp/x.pem' });

    expect(await etcd2.waitForExit()).toBe(1);
    expect(etcd2.stderr()).toBe(
      'KeyFile and CertFile must both be present[key: , cert: /tmp/x.pem]. Set both ' +
        '-cert-file and -key-file, or neither\n',
    );
  });

  it('exits with 1 and suggests a fix if the file descriptor limit is too low (E_DESCRIPTORS)', async () => {
    await using directory = await temporaryDirectory();
    const args = [process.execPath, etcd2Bin, ...singleMemberArgs(directory.path)];

    const result = spawnSync('sh', ['-c', 'ulimit -n 150; exec "$@"', 'sh', ...args], {
      encoding: 'utf8',
    });

    expect(result.status).toBe(1);
    expect(result.stderr).toContain(
      'file descriptor limit[150] of etcd process is too low, and should be set higher than 150 to ' +
        'ensure internal usage: raise it with \\"ulimit -n\\"',
    );
  });

  it('exits with 1, naming the address and a fix, if a port is in use', async () => {
    await using directory = await temporaryDirectory();
    const portHolder = createServer().listen(0, '127.0.0.1');
    await once(portHolder, 'listening');
    const { port } = portHolder.address() as AddressInfo;
    const args = singleMemberArgs(directory.path);
    await using etcd2 = spawnEtcd2([...args, '-listen-peer-urls', `http://127.0.0.1:${port}`]);

    const code = await etcd2.waitForExit();
    portHolder.close();

    expect(code).toBe(1);
    expect(etcd2.log().at(-1)).toMatchObject({
      level: 'error',
      msg:
        `listen tcp 127.0.0.1:${port}: bind: address already in use. Stop the process that ` +
        'listens there, or choose another address with -listen-peer-urls',
    });
  });

  it('follows -discovery-fallback (exit or proxy) if the discovered cluster is full', async () => {
    await using directory = await temporaryDirectory();
    const [memberConfig] = await createMemberConfigs(directory.path, ['first']);
    await using first = spawnEtcd2(memberConfig!.args);
    await waitForStartup(memberConfig!.url);
    const tokenUrl = `${memberConfig!.url}/v2/keys/T`;
    await sendForm(memberConfig!.url, 'PUT', '/v2/keys/T/_config/size', 'value=1');
    await sendForm(
      memberConfig!.url,
      'PUT',
      '/v2/keys/T/1',
      `value=first=${memberConfig!.peerUrl}`,
    );
    const memberArgs = (name: string, fallback: string): string[] => [
      '-name',
      name,
      '-data-dir',
      join(directory.path, name),
      '-discovery',
      tokenUrl,
      '-discovery-fallback',
      fallback,
      '-listen-peer-urls',
      'http://127.0.0.1:0',
      '-initial-advertise-peer-urls',
      'http://127.0.0.1:9',
      '-listen-client-urls',
      'http://127.0.0.1:0',
      '-advertise-client-urls',
      'http://127.0.0.1:9',
    ];

    await using rejected = spawnEtcd2(memberArgs('refused', 'exit'));
    const code = await rejected.waitForExit();
    await using proxy = spawnEtcd2(memberArgs('fallback', 'proxy'));
    const listeningLog = (await proxy.waitForLog('proxy: listening')) as {
      readonly urls?: string[];
    };
    const proxiedResponse = await get(listeningLog.urls![0]!, '/v2/keys/T/1');

    expect(code).toBe(1);
    expect(rejected.log().at(-1)?.msg).toContain('discovery: cluster is full');
    expect(proxy.log().map((line) => line.msg)).toContain(
      'discovery cluster full, falling back to proxy',
    );
    expect(parseV2Response(proxiedResponse).node?.value).toBe(`first=${memberConfig!.peerUrl}`);
    expect(first.child.exitCode).toBeNull();
  });

  it('exits with 1 if another process is using the data directory', async () => {
    await using directory = await temporaryDirectory();
    const args = singleMemberArgs(directory.path);
    await using first = spawnEtcd2(args);
    await first.waitForLog('ready to serve');
    await using second = spawnEtcd2(args);

    expect(await second.waitForExit()).toBe(1);
    expect(second.log().at(-1)?.msg).toContain(directory.path);
    expect(first.child.exitCode).toBeNull();
  });
});

describe('etcd2 shutdown', () => {
  it('shuts down on SIGTERM and SIGINT without losing data', async () => {
    await using directory = await temporaryDirectory();
    const [memberConfig] = await createMemberConfigs(directory.path, ['one']);
    const signalNames = { SIGTERM: 'terminated', SIGINT: 'interrupt' } as const;
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      await using etcd2 = spawnEtcd2(memberConfig!.args);
      await waitForStartup(memberConfig!.url);
      await sendForm(memberConfig!.url, 'PUT', `/v2/keys/${signal}`, 'value=1');

      etcd2.child.kill(signal);

      expect(await etcd2.waitForExit()).toBe(signal);
      expect(etcd2.log().map((line) => line.msg)).toContain(
        `received ${signalNames[signal]} signal, shutting down...`,
      );
    }
    await using restarted = spawnEtcd2(memberConfig!.args);
    await restarted.waitForLog('ready to serve');
    const { node } = parseV2Response(await get(memberConfig!.url, '/v2/keys/?sorted=true'));

    expect(node?.nodes?.map(({ key, value }) => [key, value])).toEqual([
      ['/SIGINT', '1'],
      ['/SIGTERM', '1'],
    ]);
  });

  it('exits on SIGTERM while it waits for discovery', async () => {
    await using directory = await temporaryDirectory();
    const args = singleMemberArgs(directory.path);
    const flagIndex = args.indexOf('--initial-cluster');
    args.splice(flagIndex, 2, '--discovery', 'http://127.0.0.1:1/T');
    await using etcd2 = spawnEtcd2(args);
    await etcd2.waitForLog('retrying');

    etcd2.child.kill('SIGTERM');

    expect(await etcd2.waitForExit()).toBe('SIGTERM');
  });

  describe('after removal from the cluster', () => {
    let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
    let leader: MemberConfig;
    let followers: readonly MemberConfig[];
    const members = new Map<string, Etcd2>();

    beforeAll(async () => {
      directory = await temporaryDirectory();
      const configs = await createMemberConfigs(directory.path, ['a', 'b', 'c'], stableLeaderArgs);
      const [a, b, c] = configs as [MemberConfig, MemberConfig, MemberConfig];
      const start = async ({ name, args }: MemberConfig, ...extraArgs: string[]): Promise<void> => {
        const member = spawnEtcd2([...args, ...extraArgs]);
        members.set(name, member);
        await member.waitForLog('published');
      };
      // Removing the leader would cause an election, so `c` starts after the others have elected one.
      await Promise.all([start(a), start(b)]);
      await start(c, '-removed-exit-code=3');
      leader = (await get(a.url, '/v2/stats/self')).body.includes('StateLeader') ? a : b;
      followers = configs.filter((config) => config !== leader);
    });
    afterAll(async () => {
      for (const member of members.values()) await member[Symbol.asyncDispose]();
      await directory[Symbol.asyncDispose]();
    });

    it.each([
      [0, 0],
      [3, 1],
    ])('exits with %d and logs that its data directory must be removed', async (code, index) => {
      const { name, url } = followers[index]!;
      const removedMember = members.get(name)!;
      // Look up the ID on the member itself, because the other members may not know its name yet.
      const memberList = await listMembers(url);
      const id = memberList.find((member) => member.name === name)!.id;

      const removeRequest = { method: 'DELETE', path: `/v2/members/${id}` };
      const response = await sendRawRequest(leader.url, removeRequest);
      const exitCode = await removedMember.waitForExit();
      const secondResponse = await sendRawRequest(leader.url, removeRequest);

      expect(response.status).toBe(204);
      expect(exitCode).toBe(code);
      expect(removedMember.log()).toContainEqual(
        expect.objectContaining({
          msg: 'the data-dir used by this member must be removed.',
          dataDir: join(directory.path, name),
        }),
      );
      expect([secondResponse.status, secondResponse.body]).toEqual([
        410,
        `{"message":"Member permanently removed: ${id}"}`,
      ]);
      expect(members.get(leader.name)!.child.exitCode).toBeNull();
    });
  });
});

describe('etcd2 with -log-package-levels', () => {
  it('filters each package’s log lines by that package’s level', async () => {
    await using directory = await temporaryDirectory();
    const [memberConfig] = await createMemberConfigs(directory.path, ['one']);
    const levels = 'etcdserver=ERROR,etcdmain=INFO';
    await using etcd2 = spawnEtcd2([...memberConfig!.args, '-log-package-levels', levels]);
    await etcd2.waitForLog('ready to serve');

    const lines = etcd2.log();

    expect(lines.some(({ pkg, level }) => pkg === 'etcdmain' && level === 'info')).toBe(true);
    expect(lines.filter(({ pkg, level }) => pkg === 'etcdserver' && level !== 'error')).toEqual([]);
  });
});
