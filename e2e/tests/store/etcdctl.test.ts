// Tests `corral etcdctl` on the default cluster, which serves the v2 and v3 APIs from separate stores.
import { existsSync, mkdtempDisposableSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DefaultCluster } from '../../support/default-cluster.js';
import type { RunResult, RunOptions } from '../../support/default-cluster.js';
import { stableLeaderFlag } from '../../support/stable-leader.js';

const realEtcdctl = '/usr/bin/etcdctl';
if (!existsSync(realEtcdctl))
  reportNotTested(`etcd's etcdctl is not tested with corral run: missing ${realEtcdctl}`);

let cluster: DefaultCluster;
beforeAll(async () => {
  cluster = await DefaultCluster.up('process', stableLeaderFlag);
});
afterAll(() => cluster[Symbol.asyncDispose]());

const etcdctl = (commandLine: string, options?: RunOptions): Promise<RunResult> =>
  cluster.run(['corral', 'etcdctl', ...commandLine.split(' ')], options);
const successWith = (stdout: string): RunResult => ({ code: 0, stdout, stderr: '' });
const snapshotSaved = expect.objectContaining({
  code: 0,
  stdout: 'Snapshot saved at s.db\n',
}) as RunResult;

describe('corral etcdctl with all members running', () => {
  it('supports the v2 commands `set`, `get`, `ls` and `member list`', async () => {
    expect(await etcdctl('set /app/color blue')).toEqual(successWith('blue\n'));
    expect(await etcdctl('get /app/color')).toEqual(successWith('blue\n'));
    expect(await etcdctl('ls /app')).toEqual(successWith('/app/color\n'));
    expect(await etcdctl('get /app/none')).toMatchObject({
      code: 4,
      stderr: expect.stringMatching(/^Error: {2}100: Key not found \(\/app\/none\)/) as string,
    });
    expect((await etcdctl('member list')).stdout).toMatch(
      /^([0-9a-f]+: name=\S+ peerURLs=\S+ clientURLs=\S+ isLeader=(true|false)\n){3}$/,
    );
  });

  it.each([
    ['corral etcdctl', ['corral', 'etcdctl']],
    ["a worker's proxy", ['corral', 'exec', 'w1', '--', 'etcdctl', '--no-sync']],
  ])(
    'watches a key in both APIs through %s, and exits when the v2 key changes',
    async (_, command) => {
      const watch = cluster.start([...command, 'watch', 'hello']);
      let watchResult: RunResult | undefined;
      void watch.exited.then((exitResult) => (watchResult = exitResult));
      try {
        // The watch prints nothing when it starts, so keep writing until it reports a change.
        await expect
          .poll(async () => (await etcdctl('put hello again'), watch.output.stdout))
          .toContain('PUT\nhello\nagain\n');
        await expect
          .poll(async () => (await etcdctl('set hello there'), watchResult?.code))
          .toBe(0);

        expect(watchResult?.stdout).toMatch(/^(PUT\nhello\nagain\n)+there\n$/);
        // `corral exec` prints a warning on a host without namespaces.
        expect(watchResult?.stderr).toMatch(/^(you see the host's files.*\n)?$/);
      } finally {
        await watch.stop();
      }
    },
  );

  it('saves a snapshot, unless --endpoints lists more than one member', async () => {
    const twoEndpoints = cluster.urls.slice(1).join(',');

    expect(await etcdctl('snapshot save s.db')).toEqual(successWith('Snapshot saved at s.db\n'));
    expect((await etcdctl(`--endpoints ${twoEndpoints} snapshot save t.db`)).stderr).toContain(
      'must be requested to one selected node',
    );
  });

  it('reads a snapshot file without a cluster', async () => {
    const result = await etcdctl('snapshot status s.db', { env: { CORRAL_NAME: 'none' } });

    expect(result).toEqual(successWith(expect.stringMatching(/^[0-9a-f]+, \d+, \d+, /) as string));
  });

  it('connects to the endpoint given with --peers', async () => {
    const [, url = ''] = cluster.urls;

    const { stderr } = await etcdctl(`--debug --no-sync --peers ${url} ls`);

    expect(stderr).toContain(`Cluster-Endpoints: ${url}\n`);
  });

  it("transfers leadership through a worker's proxy", async () => {
    const { nodes, leader } = await cluster.status();
    const follower = nodes.find(({ name, role }) => role === 'central' && name !== leader);

    // Transfer leadership twice, because the proxy could forward a single request to the leader by
    // chance.
    for (const target of [follower, nodes.find(({ name }) => name === leader)]) {
      const id = target?.memberId ?? '';
      const output = await cluster.corral('exec', 'w1', '--', 'etcdctl', 'move-leader', id);
      expect(output).toMatch(new RegExp(`^Leadership transferred from \\w+ to ${id}\n$`));
    }
  });
});

describe('corral etcdctl with the first member down', () => {
  /**
   * Runs `etcdctl` directly, with the variables that `corral env` sets. The first endpoint in them
   * is the killed member.
   */
  const etcdctlFromEnv = (commandLine: string): Promise<RunResult> => {
    const urls = cluster.urls.join(',');
    const env = { ETCDCTL_ENDPOINTS: urls, CORRAL_ETCDCTL_ENDPOINTS: urls };
    return cluster.run(['etcdctl', ...commandLine.split(' ')], { env });
  };
  beforeAll(async () => {
    await etcdctl('put only-in-v3 here');
    // Move the leadership away from n1, so that its death needs no election.
    const { memberId } = (await cluster.status()).nodes[1]!;
    await cluster.corral('etcdctl', 'move-leader', memberId!);
    await cluster.corral('fault', 'kill', 'n1');
    await cluster.corral('wait', 'leader');
  });

  it('saves a snapshot', async () => {
    expect(await etcdctl('snapshot save s.db')).toEqual(snapshotSaved);
    expect(await etcdctlFromEnv('snapshot save s.db')).toEqual(
      successWith('Snapshot saved at s.db\n'),
    );
  });

  it('transfers leadership', async () => {
    const { nodes, leader } = await cluster.status();
    const follower = nodes.find(({ name }) => name === (leader === 'n2' ? 'n3' : 'n2'));

    expect(await etcdctlFromEnv(`move-leader ${follower?.memberId ?? ''}`)).toMatchObject({
      code: 0,
    });
  });

  it.runIf(existsSync(realEtcdctl))(
    "lets etcd's own etcdctl save a snapshot under `corral run`",
    async () => {
      const script = '"$0" fault kill n1 && "$0" wait leader && etcdctl snapshot save r.db';
      const corralPath = (await cluster.run(['sh', '-c', 'command -v corral'])).stdout.trim();
      // Put only etcdctl first on PATH, because its directory may also have an older Node.
      using bin = mkdtempDisposableSync(join(tmpdir(), 'corral-bin-'));
      symlinkSync(realEtcdctl, join(bin.path, 'etcdctl'));
      const env = { PATH: `${bin.path}:${process.env['PATH'] ?? ''}` };

      const result = await cluster.run([corralPath, 'run', '--', 'sh', '-c', script, corralPath], {
        env,
      });

      expect(result.stdout, result.stderr).toContain('Snapshot saved at r.db\n');
    },
  );
});

describe('corral etcdctl without a quorum', () => {
  beforeAll(() => cluster.corral('fault', 'kill', 'n2'));

  it.concurrent('reports lost quorum instead of "Key not found" when reading a v3 key', async () => {
    const { code, stderr } = await etcdctl('get only-in-v3');

    expect(code).toBe(4);
    expect(stderr).toMatch(/^Error: {2}v3 API: .*(deadline exceeded|timed out|no leader)/);
    expect(stderr).toContain('has no quorum');
    expect(stderr).not.toContain('Key not found');
  });

  it.concurrent('still reads a v2 key', async () => {
    expect(await etcdctl('get /app/color')).toEqual(successWith('blue\n'));
  });

  it.concurrent('saves a snapshot of the remaining member and warns that it may be stale', async () => {
    const result = await etcdctl('snapshot save s.db');

    expect(result).toEqual(snapshotSaved);
    expect(result.stderr).toContain('may lack the latest writes');
  });
});
