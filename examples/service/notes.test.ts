// A template for testing your own service. When etcd's leader is killed, the service must keep
// working and must not lose any note that it reported as saved.
//
//     npx vitest run examples/service
import { spawn } from 'node:child_process';
import { expect, test } from 'corral/vitest';

test(
  'loses no saved note when the etcd leader is killed',
  { timeout: 60_000 },
  async ({ cluster, onTestFinished }) => {
    const env = { ...process.env, ETCD_ENDPOINTS: (await cluster.endpoints()).join(',') };
    const service = spawn('node', ['notes.js'], { cwd: import.meta.dirname, env });
    onTestFinished(() => void service.kill());
    const saved: string[] = [];
    const save = async (note: string) => {
      const response = fetch(`http://127.0.0.1:8123/${note}`, { method: 'PUT' });
      const isSaved = await response.then(({ ok }) => ok).catch(() => false);
      if (isSaved) saved.push(`notes/${note}`);
      return isSaved;
    };
    await expect.poll(() => save('first'), { timeout: 10_000 }).toBe(true);

    const requests: Promise<unknown>[] = [];
    const timer = setInterval(() => requests.push(save(`note-${requests.length}`)), 20);
    await cluster.kill('leader');
    await cluster.waitFor.leader();
    clearInterval(timer);
    await Promise.all(requests); // a write lost with the leader times out after 3 s
    await expect.poll(() => save('last'), { timeout: 10_000 }).toBe(true);

    await using etcd = await cluster.etcd3();
    const { kvs } = await etcd.list({ prefix: 'notes/' });
    expect(kvs.map(({ key }) => key)).toEqual(expect.arrayContaining(saved));
  },
);
