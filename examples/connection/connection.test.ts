// Tests that an application reconnects to etcd. The faults break only the application's
// connections, so the cluster stays healthy.
//
//     npx vitest run examples/connection
import { spawn } from 'node:child_process';
import { expect, test } from 'corral/vitest';

test(
  'the application reconnects after a connection reset and after a partition',
  { timeout: 60_000 },
  async ({ cluster, onTestFinished }) => {
    const env = { ...process.env, ETCD_ENDPOINTS: (await cluster.endpoints()).join(',') };
    const app = spawn('node', ['heartbeat.js'], { cwd: import.meta.dirname, env });
    onTestFinished(() => void app.kill());
    await using etcd = await cluster.etcd3(); // not affected by faults on `client`
    const readHeartbeat = async () => Number((await etcd.get('heartbeat'))?.value ?? 0);
    const expectNewHeartbeat = () =>
      expect.poll(readHeartbeat, { timeout: 10_000 }).toBeGreaterThan(Date.now());
    await expectNewHeartbeat();

    await cluster.resetConnections('client', 'leader');
    await expectNewHeartbeat();

    await cluster.partition('client', ['n1', 'n2', 'n3'], { forMs: 3_000 });
    await expectNewHeartbeat();
  },
);
