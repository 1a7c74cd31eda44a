import { describe, expect, it } from 'vitest';
import type { ClusterStatus } from '../../src/model/status/status.js';
import { ClusterPool } from '../../src/testing/cluster-pool.js';

class FakeCluster {
  resetCount = 0;
  isDown = false;
  canReset = true;

  reset(): Promise<ClusterStatus> {
    this.resetCount += 1;
    return this.canReset
      ? Promise.resolve({} as ClusterStatus)
      : Promise.reject(new Error('denied'));
  }

  down(): Promise<void> {
    this.isDown = true;
    return Promise.resolve();
  }
}

async function createPoolWithIdleCluster() {
  const pool = new ClusterPool(() => Promise.resolve(new FakeCluster()));
  const idle = await pool.acquire({ central: 3 });
  pool.release({ central: 3 }, idle);
  return { pool, idle };
}

describe('ClusterPool', () => {
  it('resets an idle cluster with the same spec, and lends it to only one test', async () => {
    const { pool, idle } = await createPoolWithIdleCluster();

    const [first, second] = await Promise.all([
      pool.acquire({ central: 3 }),
      pool.acquire({ central: 3 }),
    ]);

    expect(first).toBe(idle);
    expect(second).not.toBe(idle);
    expect(idle).toMatchObject({ resetCount: 1, isDown: false });
  });

  it('replaces an idle cluster with another spec', async () => {
    const { pool, idle } = await createPoolWithIdleCluster();

    expect(await pool.acquire({ central: 5 })).not.toBe(idle);
    expect(idle.isDown).toBe(true);
  });

  it('replaces a cluster that cannot be reset', async () => {
    const { pool, idle } = await createPoolWithIdleCluster();
    idle.canReset = false;

    expect(await pool.acquire({ central: 3 })).not.toBe(idle);
    expect(idle.isDown).toBe(true);
  });

  it('removes the idle clusters when it closes', async () => {
    const { pool, idle } = await createPoolWithIdleCluster();

    await pool.close();

    expect(idle.isDown).toBe(true);
  });
});
