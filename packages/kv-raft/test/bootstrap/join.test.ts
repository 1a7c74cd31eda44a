import { describe, expect, it } from 'vitest';
import { planJoin, rejectIfBootstrapped } from '../../src/bootstrap/join.js';
import { planNewCluster } from '../../src/bootstrap/plan.js';
import { readConfig } from '../../src/config/config.js';
import type { ServerConfig } from '../../src/config/config.js';
import { startFakeHttp } from '../support/fake-http.js';
import type { FakeHttp } from '../support/fake-http.js';

const dialMap = (host: string): string => host;
const localUrl = 'http://127.0.0.1:9';

function joinConfig(initialCluster: string, ...args: readonly string[]): ServerConfig {
  const result = readConfig(
    [
      '-name',
      'new',
      '-initial-advertise-peer-urls',
      localUrl,
      '-initial-cluster',
      initialCluster,
      '-initial-cluster-state',
      'existing',
      ...args,
    ],
    {},
  );
  if (result.kind === 'exit') throw new Error(result.stderr);
  return result.config;
}

/**
 * Starts a fake peer that responds with the given member list. It sends IDs as JSON numbers, which
 * may exceed 2^53.
 */
function startFakePeer(members: (url: string) => readonly object[]): Promise<FakeHttp> {
  const server = startFakeHttp(() => ({
    headers: { 'X-Etcd-Cluster-Id': 'abc' },
    body: body(),
  }));
  let body = (): string => '[]';
  return server.then((started) => {
    body = () =>
      JSON.stringify(members(started.url)).replace(
        /"id":"(\d+)"/g,
        (_all, id: string) => `"id":${id}`,
      );
    return started;
  });
}

const memberJson = (id: string, url: string, clientURLs: readonly string[] = []): object => ({
  id,
  name: '',
  peerURLs: [url],
  clientURLs,
});

describe('joining a running cluster', () => {
  it('adopts the cluster’s IDs, including those above 2^53', async () => {
    await using existingPeer = await startFakePeer((url) => [
      memberJson('18446744073709551615', url),
      memberJson('9007199254740993', localUrl),
    ]);

    const plan = await planJoin(joinConfig(`old=${existingPeer.url},new=${localUrl}`), { dialMap });

    expect(plan).toEqual({
      kind: 'join',
      clusterId: 'abc',
      memberId: '20000000000001',
      members: [
        { id: 'ffffffffffffffff', name: 'old', peerUrls: [existingPeer.url] },
        { id: '20000000000001', name: 'new', peerUrls: [localUrl] },
      ],
    });
  });

  it('fails with E_JOIN when no peer responds', async () => {
    const joinPromise = planJoin(joinConfig(`old=http://127.0.0.1:1,new=${localUrl}`), { dialMap });

    await expect(joinPromise).rejects.toMatchObject({
      code: 'E_JOIN',
      message: expect.stringContaining('could not retrieve cluster information') as string,
    });
  });

  it.each([
    [
      'the member counts differ',
      1,
      localUrl,
      /member count is unequal: .* has 1 members, .* lists 2/,
    ],
    [
      'the peer URLs do not match',
      2,
      'http://127.0.0.1:8',
      /unmatched member while checking PeerURLs/,
    ],
  ])('fails with E_JOIN when %s', async (_scenario, count, secondUrl, message) => {
    await using existingPeer = await startFakePeer((url) =>
      [memberJson('1', url), memberJson('2', secondUrl)].slice(0, count),
    );

    const joinPromise = planJoin(joinConfig(`old=${existingPeer.url},new=${localUrl}`), {
      dialMap,
    });

    await expect(joinPromise).rejects.toMatchObject({
      code: 'E_JOIN',
      message: expect.stringMatching(message) as string,
    });
  });

  it('fails with E_BOOTSTRAPPED_BEFORE for a member that has run before', async () => {
    await using existingPeer = await startFakePeer((url) => [
      memberJson('1', url),
      memberJson('2', localUrl, ['http://127.0.0.1:7']),
    ]);

    const joinPromise = planJoin(joinConfig(`old=${existingPeer.url},new=${localUrl}`), {
      dialMap,
    });

    await expect(joinPromise).rejects.toMatchObject({ code: 'E_BOOTSTRAPPED_BEFORE' });
  });

  it('fails with E_BOOTSTRAP_FLAGS when combined with discovery', async () => {
    const result = readConfig(['-discovery=http://d/T', '-initial-cluster-state=existing'], {});
    if (result.kind === 'exit') throw new Error(result.stderr);

    const joinPromise = planJoin(result.config, { dialMap });

    await expect(joinPromise).rejects.toMatchObject({
      code: 'E_BOOTSTRAP_FLAGS',
      message: 'discovery URL should not be set when joining existing initial cluster',
    });
  });
});

describe('checking whether a member of a new cluster has run before', () => {
  it('fails with E_BOOTSTRAPPED_BEFORE if a peer already knows its client URLs', async () => {
    let localId = '';
    await using existingPeer = await startFakePeer((url) => [
      memberJson('1', url),
      memberJson(BigInt(`0x${localId}`).toString(), localUrl, ['http://127.0.0.1:7']),
    ]);
    const cluster = new Map([
      ['old', [existingPeer.url]],
      ['new', [localUrl]],
    ]);
    const plan = planNewCluster(
      { name: 'new', initialAdvertisePeerUrls: [localUrl] },
      cluster,
      't',
    );
    localId = plan.memberId;

    await expect(rejectIfBootstrapped(plan, { dialMap })).rejects.toMatchObject({
      code: 'E_BOOTSTRAPPED_BEFORE',
      message: expect.stringContaining(`etcdctl member remove ${localId}`) as string,
    });
  });

  it('succeeds if no peer knows its client URLs, or if no peer responds', async () => {
    let localId = '';
    await using existingPeer = await startFakePeer((url) => [
      memberJson('1', url),
      memberJson(BigInt(`0x${localId}`).toString(), localUrl),
    ]);
    const self = { name: 'new', initialAdvertisePeerUrls: [localUrl] };
    const plan = planNewCluster(
      self,
      new Map([
        ['old', [existingPeer.url]],
        ['new', [localUrl]],
      ]),
      't',
    );
    localId = plan.memberId;
    const unreachableCluster = new Map([
      ['old', ['http://127.0.0.1:1']],
      ['new', [localUrl]],
    ]);

    await rejectIfBootstrapped(plan, { dialMap });
    await rejectIfBootstrapped(planNewCluster(self, unreachableCluster, 't'), { dialMap });

    expect(existingPeer.requests).toEqual(['GET /members']);
  });
});
