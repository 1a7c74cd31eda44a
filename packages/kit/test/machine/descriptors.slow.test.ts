// Tests that helpers do not take a lack of file descriptors for a missing file, process or listener.
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';

it('reports a lack of file descriptors instead of a wrong result', () => {
  const script = `
    import { openSync } from 'node:fs';
    import * as kit from '${import.meta.dirname}/../../dist/index.js';
    const { stdout } = process;
    const results = { hadFree: kit.hasFreeDescriptors(4) };
    kit.tryOrUndefined(() => { for (;;) openSync('/dev/null'); });
    const attempts = {
      hasFree: () => kit.hasFreeDescriptors(1),
      listDir: () => kit.listDirOrEmpty('/'),
      procFile: () => kit.readProcFile(process.pid, 'cmdline'),
      spawn: () => kit.spawnGuarded(['true'], 'inherit'),
      listening: () => kit.mayBeListening('/nonexistent'),
    };
    for (const [name, run] of Object.entries(attempts))
      results[name] = await (async () => run())().catch(({ code }) => code);
    setImmediate(() => stdout.write(JSON.stringify(results)));`;
  const node = [process.execPath, '--input-type=module', '-e', script];

  const { stdout, stderr } = spawnSync('sh', ['-c', 'ulimit -n 256 && exec "$@"', '-', ...node], {
    encoding: 'utf8',
  });

  expect(stderr).toBe('');
  expect(JSON.parse(stdout)).toEqual({
    hadFree: true,
    hasFree: false,
    listDir: 'EMFILE',
    procFile: 'EMFILE',
    spawn: 'EMFILE',
    listening: true,
  });
});
