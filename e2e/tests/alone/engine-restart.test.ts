// Tests that a cluster survives a restart (as in an upgrade) and a crash of the Docker daemon. They
// run only if CORRAL_TEST_ENGINE names a script that restarts a daemon that nothing else uses
// (tools/engine.sh).
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { poll, systemClock } from '@corral/kit';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { keeperOf } from '../../support/on-engine.js';
import { World, centralNames, runtimes } from '../../support/world.js';

const engine = process.env['CORRAL_TEST_ENGINE'];
const canRestart = engine !== undefined && runtimes.includes('docker');
if (engine === undefined && runtimes.includes('docker')) {
  reportNotTested('Docker daemon restarts are not tested here: CORRAL_TEST_ENGINE is not set');
}

function crash(): void {
  process.kill(Number(readFileSync('/var/run/docker.pid', 'utf8')), 'SIGKILL');
}

function control(verb: 'start' | 'restart'): void {
  execFileSync(engine ?? '', [verb], { stdio: 'ignore' });
}

describe.runIf(canRestart)('a Docker cluster', () => {
  it.each(['restart', 'crash'] as const)(
    'keeps its addresses, data, partitions and stopped nodes across a dockerd %s',
    async (how) => {
      await using world = await World.share({ runtime: 'docker', workers: 1 });
      const [leader = '', follower = '', other = ''] = centralNames(await world.cluster.status());
      const before = await world.cluster.status();
      const load = await world.load([leader, follower]);
      await load.progress(50, 10_000);
      await load.halt();
      await world.cluster.partition(['w1'], [leader], { oneWay: true });
      await world.cluster.act(other, 'stop');
      const keeper = keeperOf(world.home);

      if (how === 'crash') crash();
      control(how === 'crash' ? 'start' : 'restart');
      await world.until(
        ({ nodes }) =>
          nodes.filter(({ state }) => state === 'running').length === 3 ? true : undefined,
        'the nodes to come back',
        90_000,
      );
      await world.leader({ withinMs: 60_000 });
      const off = (await world.cluster.resolve(other)).state;
      // The firewall rules were lost with the container. Corral's daemon restores them when it sees
      // the container start.
      const dial = ['curl', '-s', '-o', '/dev/null', '--max-time', '1'];
      await poll(
        async () => {
          const { code } = await world.run('w1', [...dial, `http://${leader}:2379/version`]);
          return code === 28 ? true : undefined;
        },
        { clock: systemClock, what: 'the link to be cut again', timeoutMs: 20_000 },
      );
      await world.cluster.heal();
      await world.cluster.act(other, 'start');
      await world.healthy(60_000);

      expect(off).toBe('stopped');
      expect(keeperOf(world.home)).toBe(keeper);
      const identity = ({ nodes }: typeof before): unknown =>
        nodes.map(({ name, address, clientUrls, memberId, container }) => [
          name,
          address,
          clientUrls,
          memberId,
          container,
        ]);
      expect(identity(await world.cluster.status())).toEqual(identity(before));
      await world.expectNothingLost(load);
    },
  );
});
