// Tests `etcdctl watch --progress-notify` on an idle store.
import { execFileSync, spawn } from 'node:child_process';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { corralEtcd3, startServer } from '../../support/servers.js';

const program = join(import.meta.dirname, '../../../bin/etcdctl.js');

it('prints progress notifications on an idle store without replaying earlier changes', async () => {
  const intervalFlags = ['--watch-progress-notify-interval=100ms'];
  const server = await startServer(corralEtcd3, undefined, intervalFlags);
  onTestFinished(() => server.stop());
  const env = { ETCDCTL_ENDPOINTS: server.clientUrl, ETCDCTL_API: '3' };
  execFileSync(process.execPath, [program, 'put', 'a', 'old'], { env });

  const watch = spawn(process.execPath, [program, 'watch', 'a', '--progress-notify'], { env });
  onTestFinished(() => void watch.kill('SIGKILL'));
  let printed = '';
  watch.stdout.on('data', (chunk) => (printed += String(chunk)));
  await expect.poll(() => printed).toContain('progress notify');
  execFileSync(process.execPath, [program, 'put', 'a', 'new'], { env });
  await expect.poll(() => printed).toContain('new');

  expect(printed).toMatch(/^(progress notify: 2\n)+PUT\na\nnew\n/);
});
