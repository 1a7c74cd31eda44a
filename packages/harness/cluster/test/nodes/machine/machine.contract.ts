// The contract tests for `NodeHandle.machine` (src/model/runtime/machine-faults.ts).
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { removeCode, writeCode } from '../../../src/model/installation/code-files.js';
import { healthyMachineRule } from '../../../src/model/runtime/machine-faults.js';
import type { MachineRule } from '../../../src/model/runtime/machine-faults.js';
import type { NodeHandle, NodeRuntime } from '../../../src/model/runtime/runtime.js';
import { waitUntil } from '../../support/process-node.js';
import { buildUnsyncedStore, listKeys, put, totalLossSeed } from './store-access.js';

const dayMs = 86_400_000;

/** `startNode` returns a running node that is the only member of its cluster. */
export function describeMachine(
  startNode: () => Promise<NodeHandle>,
  getRuntime: () => NodeRuntime,
): void {
  describe('disk, power and clock faults', () => {
    let node: NodeHandle;
    const setRule = (rule: Partial<MachineRule>): Promise<void> =>
      node.machine!.setRule({ ...healthyMachineRule, ...rule });
    const waitForLog = (pattern: RegExp): Promise<unknown> =>
      waitUntil(`a log line with ${pattern}`, async () =>
        pattern.test((await node.lastLogLines(20)).join('\n')),
      );
    const readOffsetDays = async (): Promise<number> => {
      const { expiration = '' } = await put(node, '/clock', { ttl: '60' });
      return Math.round((Date.parse(expiration) - Date.now()) / dayMs) + 0;
    };

    beforeEach(async () => {
      node = await startNode();
      await put(node, '/ready');
      return () => setRule({});
    });

    it('are supported', async () => {
      expect(await node.machine!.findUnsupportedReason()).toBeUndefined();
    });

    it('delays each write by the sync delay', async () => {
      await setRule({ syncDelayMs: 400 });
      const startedAt = performance.now();

      await put(node, '/slow');

      expect(performance.now() - startedAt).toBeGreaterThanOrEqual(400);
    });

    it('ends a sync that is already delayed when healed', async () => {
      await setRule({ syncDelayMs: 3_600_000 });
      const delayedWrite = put(node, '/stalled/delayed').catch(() => undefined);
      // Confirming a rule takes long enough for the write to reach the disk.
      await setRule({ syncDelayMs: 1_800_000 });

      await setRule({});
      await delayedWrite;

      await waitUntil('a write', () => put(node, '/stalled/healed').then(Boolean, () => false));
    });

    it('stops writing on a full disk, and continues in the same process when healed', async () => {
      const { pid } = await node.inspect();
      await setRule({ diskError: 'ENOSPC' });

      const blockedWrite = put(node, '/full/blocked').catch(() => undefined);
      await waitForLog(/disk is full/);
      await setRule({});
      await blockedWrite;

      await waitUntil('a write', () => put(node, '/full/healed').then(Boolean, () => false));
      expect((await node.inspect()).pid).toBe(pid);
    });

    it('fails a write with EIO, after which the member can be restarted', async () => {
      await setRule({ diskError: 'EIO' });

      await expect(put(node, '/failed')).rejects.toThrow();
      await waitForLog(/EIO/);
      await setRule({});
      await node.restartUnit('etcd2.service');

      expect(await listKeys(node, '/')).toContain('/ready');
    });

    it('applies a rule to a running, a paused and a killed node, and keeps it across a restart', async () => {
      const offsets = [await readOffsetDays()];

      await setRule({ clockOffsetMs: dayMs });
      offsets.push(await readOffsetDays());
      await node.pause();
      await setRule({ clockOffsetMs: 2 * dayMs });
      await node.start();
      offsets.push(await readOffsetDays());
      await node.kill();
      await setRule({ clockOffsetMs: 3 * dayMs });
      await node.start();
      offsets.push(await readOffsetDays());

      expect(offsets).toEqual([0, 1, 2, 3]);
    });

    it('rejects dropping the unsynced data of a running node', async () => {
      await expect(node.machine!.loseUnsyncedData(1)).rejects.toMatchObject({ code: 'E_FAILED' });
    });

    it('loses only the acknowledged writes of a store that does not sync, even if it is paused', async () => {
      await put(node, '/power/synced');
      writeCode(node.devDir, 'etcd2', await buildUnsyncedStore());
      onTestFinished(() => removeCode(node.devDir, 'etcd2'));
      await node.syncDevDir?.();
      await node.restartUnit('etcd2.service');
      await put(node, '/power/before-restart');
      await node.kill();
      await node.start();
      await put(node, '/power/after-restart');

      await node.pause();
      await node.kill();
      const result = await node.machine!.loseUnsyncedData(totalLossSeed);
      const { state } = await node.inspect();
      await node.start();

      expect(state).toBe('killed');
      expect(result.lostWrites).toBeGreaterThanOrEqual(2);
      expect(await listKeys(node, '/power')).toEqual(['/power/synced']);
    });

    // This test comes last, because it replaces the node's handle.
    it('has no faults under a new daemon', async () => {
      await setRule({ clockOffsetMs: dayMs });
      // Only containers outlive their daemon.
      if ((await node.inspect()).container === null) await node.kill();

      node = getRuntime().create(node.plan);
      onTestFinished(() => node.kill());
      await getRuntime().adopt();
      await node.start();

      await waitUntil('the real time', async () => (await readOffsetDays()) === 0);
    });
  });
}
