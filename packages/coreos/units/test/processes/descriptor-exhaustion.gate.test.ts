// Tests the host's process manager in a process that has no free file descriptor.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createTestNode } from '../test-node.js';

it('neither crashes nor takes a running process for dead', async () => {
  await using node = createTestNode();
  const script = `
    import { closeSync, openSync } from 'node:fs';
    import { hostProcessManager as manager } from '${import.meta.dirname}/../../dist/processes/processes.js';
    const { stdout } = process;
    const fds = [];
    try {
      for (;;) fds.push(openSync('/dev/null'));
    } catch {}
    const results = { isAlive: manager.isProcessAlive(process.ppid), canStart: manager.canStart?.() };
    // These are enough for the log, but not for the pipes.
    fds.slice(-2).forEach((fd) => closeSync(fd));
    const request = { file: '/bin/true', words: [], workingDirectory: '/', logFile: '/dev/null', onReady() {} };
    const attempts = { start: () => manager.start(request), listen: () => manager.listen(process.argv[1], () => {}) };
    for (const [name, run] of Object.entries(attempts))
      results[name] = await (async () => run())().catch(({ code }) => code);
    setImmediate(() => stdout.write(JSON.stringify(results)));`;
  const command = [
    process.execPath,
    '--input-type=module',
    '-e',
    script,
    join(node.path, 'notify'),
  ];

  const { stdout, stderr } = spawnSync(
    'sh',
    ['-c', 'ulimit -n 256 && exec "$@"', '-', ...command],
    {
      encoding: 'utf8',
    },
  );

  expect(stderr).toBe('');
  expect(JSON.parse(stdout)).toEqual({
    isAlive: true,
    canStart: false,
    start: 'EMFILE',
    listen: 'EMFILE',
  });
});
