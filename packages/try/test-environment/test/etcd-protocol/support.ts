// Helpers that open a test environment for etcd clients, and run commands in it.
import type { RunOptions } from '@corral/fault-search';
import type { Context } from '../../src/context/context.js';
import { ForeignServerGuard } from '../../src/foreign-servers/guard.js';
import { etcd } from '../../src/protocols/etcd/protocol.js';
import type { BootFlags } from '../../src/temporary-cluster/boot.js';
import type { TestEnvironment } from '../../src/temporary-cluster/test-environment.js';

export async function openTestEnvironment(
  home: string,
  flags: BootFlags,
): Promise<TestEnvironment> {
  const context: Context = {
    home,
    folder: home,
    environment: { PATH: process.env['PATH'] ?? '' },
    signal: new AbortController().signal,
    printErr: () => undefined,
    reportError: () => undefined,
    createProgress: () => ({ on: () => undefined, close: () => undefined }),
    startFailNextServer: () => Promise.reject(new Error('only Kubernetes tests use this server')),
    onLeave: () => undefined,
  };
  const command = ['false'];
  const guard = new ForeignServerGuard([], { command, mayRepeat: true, isQuiet: true, context });
  const options = { kill: undefined, command, context, guard, only: [] };
  const setup = await etcd.prepareSearch(flags, options);
  return setup.openTestEnvironment();
}

export function shell(script: string): RunOptions {
  return { invocation: { words: ['sh', '-c', script] } };
}
