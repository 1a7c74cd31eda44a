// Runs the rewrites on real output of the bundler, because they depend on the format of that output.
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { bundleSources } from '@corral/kit/build';
import { rolldown } from 'rolldown';
import { describe, expect, it } from 'vitest';
import { makeRequiresLazy, replaceBuiltinImports } from './lazy-requires.js';

const tree = join(import.meta.dirname, '../..');

/** Runs `entry` with stubs for Node's modules. Returns its log, which also has each `require` call. */
async function runLazily(entry: string): Promise<readonly string[]> {
  const { chunks } = await bundleSources(rolldown, tree, { entry, output: { format: 'cjs' } });
  const events: string[] = [];
  runInNewContext(makeRequiresLazy(chunks[0].code), {
    log: (event: string) => events.push(event),
    require(name: string) {
      events.push(`require ${name}`);
      return { connect: () => 'connected', Socket: Error };
    },
  });
  return events;
}

describe('makeRequiresLazy', () => {
  it('loads a module once, on first use, and never loads an unused one', async () => {
    const events = await runLazily(`import { spawn } from 'node:child_process';
      import { connect, Socket } from 'node:net';
      globalThis.unused = () => spawn();
      log('start');
      log(connect());
      log(new Socket('constructed').message);`);

    expect(events).toEqual(['start', 'require node:net', 'connected', 'constructed']);
  });

  it('loads each of two modules on its own first use, if one name starts with the other', async () => {
    const events = await runLazily(`import { connect } from 'node:http';
      import { connect as connectSecurely } from 'node:https';
      log('start');
      log(connectSecurely());
      log(connect());`);

    expect(events).toEqual([
      'start',
      'require node:https',
      'connected',
      'require node:http',
      'connected',
    ]);
  });

  it('loads a module at startup if the code uses it as a value', async () => {
    const events = await runLazily(`import * as net from 'node:net';
      log('start');
      log(Object.keys(net).includes('connect'));`);

    expect(events).toEqual(['require node:net', 'start', true]);
  });
});

describe('replaceBuiltinImports', () => {
  it('binds named and renamed exports without an import', async () => {
    const entry = `import { basename, sep } from 'node:path/posix';
      import { basename as windowsBasename } from 'node:path/win32';
      log(basename('a/b'), windowsBasename('c:d'), sep);`;
    const { chunks } = await bundleSources(rolldown, tree, { entry, output: { format: 'esm' } });
    const values: unknown[] = [];

    // A script cannot contain an import, so this throws if one is left.
    runInNewContext(replaceBuiltinImports(chunks[0].code).replace('export {};', ''), {
      process,
      log: (...args: unknown[]) => values.push(...args),
    });

    expect(values).toEqual(['b', 'd', '/']);
  });
});
