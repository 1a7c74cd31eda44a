import { describe, expect, it } from 'vitest';
import { planNewCluster } from '../../src/bootstrap/plan.js';

const localConfig = { name: 'a', initialAdvertisePeerUrls: ['http://127.0.0.1:23480'] };
const threeMembers = new Map([
  ['a', ['http://127.0.0.1:23480']],
  ['b', ['http://127.0.0.1:23580']],
  ['c', ['http://127.0.0.1:23680']],
]);

describe('planNewCluster', () => {
  it('computes the same IDs as etcd and sorts members by numeric ID', () => {
    const plan = planNewCluster(localConfig, threeMembers, 'tok1');

    expect(plan).toEqual({
      kind: 'new',
      clusterId: 'cae4294677cabe07',
      memberId: '3eb62a060376dacc',
      members: [
        { id: 'cf6ab4148ad210d', name: 'c', peerUrls: ['http://127.0.0.1:23680'] },
        { id: '3eb62a060376dacc', name: 'a', peerUrls: ['http://127.0.0.1:23480'] },
        { id: 'ce8089838476e6cc', name: 'b', peerUrls: ['http://127.0.0.1:23580'] },
      ],
    });
  });

  it.each([
    [
      'the local name is missing',
      { ...localConfig, name: 'x' },
      threeMembers,
      'couldn\'t find local name "x" in the initial cluster configuration',
    ],
    [
      'the local peer URLs differ',
      { ...localConfig, initialAdvertisePeerUrls: ['http://127.0.0.1:1'] },
      threeMembers,
      '--initial-cluster must include a=http://127.0.0.1:1 given --initial-advertise-peer-urls=http://127.0.0.1:1. Forgot to set --initial-cluster or --initial-advertise-peer-urls? If you want to use discovery service, please set --discovery flag',
    ],
    [
      'two members share a URL',
      localConfig,
      new Map([...threeMembers, ['d', ['http://127.0.0.1:23480']]]),
      'initial cluster a=http://127.0.0.1:23480,b=http://127.0.0.1:23580,c=http://127.0.0.1:23680,d=http://127.0.0.1:23480 has duplicate url',
    ],
  ])('fails with E_BOOTSTRAP_FLAGS when %s', (_scenario, config, cluster, message) => {
    const planCluster = (): unknown => planNewCluster(config, cluster, 'tok1');

    expect(planCluster).toThrow(expect.objectContaining({ code: 'E_BOOTSTRAP_FLAGS', message }));
  });
});
