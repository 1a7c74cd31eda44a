// The tests that apply to the archives of several releases. Each function adds a suite for one release.
import { freePorts } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { startMember, startServer } from '../../../support/servers.js';
import { readRecordedVerdict, runInProject } from './released-checks.js';
import {
  createCorralRunner,
  etcdctl,
  extractReleasedData,
  fetchText,
  parseWithoutTtl,
  readRecordedResponse,
  readRecordedText,
} from './released-data.js';

export function testV2Data(release: string): void {
  describe(`data stored by release ${release}`, () => {
    it('a member starts from it with the same keys, expiration times and users', async () => {
      const url = await startMember(extractReleasedData(release, 'solo'));

      const keys = await fetchText(`${url}/v2/keys/?recursive=true&sorted=true`);
      expect(parseWithoutTtl(keys)).toEqual(readRecordedResponse(release, 'keys'));

      const auth = { method: 'PUT', headers: { authorization: `Basic ${btoa('root:pw-root')}` } };
      const enabled = await fetch(`${url}/v2/auth/enable`, auth);
      const users = await fetchText(`${url}/v2/auth/users`, 'root:pw-root');
      const responseToAnn = await fetchText(`${url}/v2/auth/users/ann`, 'ann:pw-ann');
      expect([200, 409]).toContain(enabled.status);
      expect(users).toMatch(/"ann".*"root"/s);
      expect(responseToAnn).not.toContain('"user":"ann"');
      expect(await fetchText(`${url}/v2/auth/users/ann`, 'root:pw-root')).toContain('"user":"ann"');
      expect(await fetchText(`${url}/v2/auth/users/ann`, 'root:wrong')).not.toContain(
        '"user":"ann"',
      );
    });

    it('a new cluster starts from the backup with the same keys', async () => {
      const url = await startMember(extractReleasedData(release, 'backup'), '--force-new-cluster');

      const keys = await fetchText(`${url}/v2/keys/?recursive=true&sorted=true`);
      expect(parseWithoutTtl(keys)).toEqual(readRecordedResponse(release, 'keys'));
    });

    it('a discovery service starts from it and still knows its token', async () => {
      const [port] = await freePorts(1);
      const url = `http://127.0.0.1:${port}`;
      const args = [
        '--data-dir',
        extractReleasedData(release, 'disc'),
        '--addr',
        `127.0.0.1:${port}`,
      ];
      await startServer('discovery-service', args, `${url}/health`);

      const token = /registry\/(\w+)/.exec(
        JSON.stringify(readRecordedResponse(release, 'token')),
      )?.[1];
      expect(parseWithoutTtl(await fetchText(`${url}/${token}`))).toEqual(
        readRecordedResponse(release, 'token'),
      );
    });
  });
}

export function testV2OnlyCluster(release: string): void {
  describe(`a v2-only cluster stored by release ${release}`, () => {
    it('starts with its keys and without the v3 API', async () => {
      const home = extractReleasedData(release, 'home');
      const corral = await createCorralRunner(home, 'kept');

      await corral('start', 'kept');

      const keys = ['k1', 'k2', 'k3'];
      const values = keys.map((key) => corral('etcdctl', '-n', 'kept', 'get', `/kept/${key}`));
      const status = JSON.parse(await corral('status', 'kept', '-o', 'json')) as object;
      expect(status).toMatchObject({ state: 'healthy' });
      expect(status, 'the v3 API must stay disabled').not.toHaveProperty('v3');
      expect(await Promise.all(values)).toEqual(['v1\n', 'v2\n', 'v3\n']);
      // After the upgrade, the members must advertise client proxy addresses (127.x.250.x). Faults
      // then also affect clients that get their endpoints from the member list.
      const countProxiedUrls = async (): Promise<number> =>
        (await corral('etcdctl', '-n', 'kept', 'member', 'list')).match(/127\.\d+\.250\.\d/g)
          ?.length ?? 0;
      await expect.poll(countProxiedUrls, { timeout: 10_000 }).toBe(3);
    });
  });
}

export function testV3Data(release: string, lease: string): void {
  describe(`v3 data stored by release ${release}`, () => {
    const parseKvs = (text: string): unknown => (JSON.parse(text) as { readonly kvs: unknown }).kvs;
    const readRecordedKvs = (name: string): unknown => parseKvs(readRecordedText(release, name));

    it('a member starts from it with the same keys, key history, lease and users', async () => {
      const url = await startMember(extractReleasedData(release, 'v3'), '--enable-v3');

      const asRoot = (...args: string[]): Promise<string> =>
        etcdctl(url, '--user', 'root:pw-root', ...args);
      const getAllArgs = ['get', '--prefix', '', '-w', 'json'];

      expect(parseKvs(await asRoot(...getAllArgs))).toEqual(readRecordedKvs('v3'));
      expect(parseKvs(await asRoot(...getAllArgs, '--rev', '604'))).toEqual(
        readRecordedKvs('v3-past'),
      );
      await expect(asRoot(...getAllArgs, '--rev', '304')).rejects.toThrow('has been compacted');
      expect(await asRoot('lease', 'list')).toContain(lease);
      expect((await asRoot('user', 'list')).trim().split('\n')).toEqual(['ann', 'root']);
    });
  });
}

export function testBothApis(release: string, memberAddResponses: RegExp): void {
  describe(`v2 and v3 data stored by release ${release}`, () => {
    it('a member starts from it with the same v2 keys', async () => {
      const url = await startMember(extractReleasedData(release, 'v3'), '--enable-v3');

      const keys = await fetchText(`${url}/v2/keys/?recursive=true&sorted=true`);
      expect(parseWithoutTtl(keys)).toEqual(readRecordedResponse(release, 'v3-v2'));
    });

    it('a stopped cluster starts from it with the same keys and settings', async () => {
      const corral = await createCorralRunner(extractReleasedData(release, 'home'), 'kept');

      await corral('start', 'kept');

      const status = JSON.parse(await corral('status', 'kept', '-o', 'json')) as object;
      expect(status).toMatchObject({ state: 'healthy', v3: true });
      const keys = ['k1', 'k2', 'k3'];
      const values = keys.map((key) => corral('etcdctl', '-n', 'kept', 'get', `/kept/${key}`));
      expect(await Promise.all(values)).toEqual(['v1\n', 'v2\n', 'v3\n']);
      const [url = ''] =
        (await corral('env', '-n', 'kept', '--api', 'v3')).match(/http:[^,'"\s]+/) ?? [];
      const { kvs } = JSON.parse(await etcdctl(url, 'get', '--prefix', '', '-w', 'json')) as {
        readonly kvs: readonly { readonly key: string; readonly value: string }[];
      };
      const decodeBase64 = (text: string): string => Buffer.from(text, 'base64').toString('latin1');
      expect(kvs.map(({ key, value }) => [decodeBase64(key), decodeBase64(value)])).toEqual([
        ['kept/k1', 'v1'],
        ['kept/k2', 'v2'],
        ['kept/k3', 'v3'],
        ['\xff\0\xfe', '\xc3(\x80'],
      ]);
      // Add three members that never start, to check that the cluster kept the defaults that it was
      // created with. The etcd 2.3 defaults accept all three. The 3.6 defaults (used since f94488f1)
      // reject at least one.
      const responses: string[] = [];
      for (const port of await freePorts(3)) {
        const response = await fetch(`${url}/v2/members`, {
          method: 'POST',
          headers: { 'Content-Type': 'application/json' },
          body: JSON.stringify({ peerURLs: [`http://127.0.0.1:${port}`] }),
        });
        responses.push(`${response.status} ${(await response.text()).trim()}`);
      }
      expect(responses.join('\n')).toMatch(memberAddResponses);
    });
  });
}

/** `results` has the directory in the archive, the results directory in it, and the exit code of its verdict. */
export function testReports(
  release: string,
  results: readonly (readonly [string, string, number])[],
): void {
  describe(`results of checks stored by release ${release}`, () => {
    it.each(results)(
      '`corral check report` gives the same verdict for %s/%s',
      async (parent, name, code) => {
        const dir = extractReleasedData(release, parent);

        const output = await runInProject(dir, 'corral', 'check', 'report', name);

        expect(output, output.stderr).toMatchObject({
          code,
          verdict: readRecordedVerdict(release, name),
        });
      },
    );
  });
}
