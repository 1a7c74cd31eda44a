// Tests which nodes a rollout of `--set` options restarts, and what it saves.
import { describe, expect, it } from 'vitest';
import { rollOutSettings } from '../../../src/daemon/dev/settings-rollout.js';
import { requestedSettings } from '../../../src/model/store-settings/requested-settings.js';
import { FakeCluster } from './fake-cluster.js';

/** Returns the restarted nodes in order, and the settings that all nodes have in the saved plan. */
async function set(cluster: FakeCluster, name: string, onSave = () => Promise.resolve()) {
  let { plan } = cluster;
  const reject = () => Promise.reject(new Error('the discovery service must keep running'));
  await rollOutSettings([[name, '7']], {
    ...cluster.rolloutEnvironment,
    discovery: { url: undefined, canStartAfterNodes: false, start: reject, stop: reject },
    getPlan: () => plan,
    setPlan(changed) {
      plan = changed;
      return onSave();
    },
  });
  const restarts = cluster.events.filter((event) => event.includes('restart'));
  return [restarts.map((event) => event.slice(-2)).join(' '), requestedSettings(plan)];
}

describe('a rollout of settings', () => {
  it.each([
    ['max-wals', 'n2 n3 n1'],
    ['proxy-dial-timeout', 'w1 w2'],
    ['fleet.token-limit', 'w1 w2 n2 n3 n1'],
    ['flannel.v', ''],
  ])('restarts only the readers of %s, with the leader last', async (name, nodes) => {
    expect(await set(await FakeCluster.start(), name)).toEqual([nodes, { [name]: '7' }]);
  });

  it('saves the setting for a node that is down, and restarts one that returns meanwhile', async () => {
    const cluster = await FakeCluster.start(5, 0);
    await Promise.all([cluster.node('n4').kill(), cluster.node('n5').kill()]);

    const result = await set(cluster, 'max-wals', () => cluster.node('n4').start());

    expect(result).toEqual(['n2 n3 n1 n4', { 'max-wals': '7' }]);
  });

  it('changes nothing while a node is paused', async () => {
    const cluster = await FakeCluster.start();
    await cluster.node('n3').pause();

    await expect(set(cluster, 'max-wals')).rejects.toThrow('n3 is paused');
    expect(cluster.events).toEqual([]);
  });
});
