// A fake backend whose writes take effect immediately, with a hook for injecting concurrent writes.
import { Store } from '@corral/v2-store';
import type { Command } from '@corral/v2-store';
import { AuthState } from '../../../src/auth/auth-state.js';
import type { Backend, RequestFailure } from '../../../src/member/common/backend.js';

export type AuthBackend = Pick<Backend, 'auth' | 'store' | 'write' | 'readBarrier'> & {
  beforeWrite: ((command: Command) => void) | undefined;
  /** If set, every write and read barrier fails with this error. */
  failure: RequestFailure | undefined;
  readonly writtenPaths: string[];
  /** Applies a write as if it came from another member. */
  apply(command: Command): void;
};

export function createAuthBackend(): AuthBackend {
  const store = new Store({ namespaces: ['/0', '/1'] });
  const auth = new AuthState(store);
  const writtenPaths: string[] = [];
  const run = (command: Command): ReturnType<Store['apply']> => {
    if (command.kind === 'expire')
      throw new Error('the fake backend does not support expire commands');
    const result = store.apply(command);
    auth.reload();
    return result;
  };
  const backend: AuthBackend = {
    store,
    auth,
    writtenPaths,
    beforeWrite: undefined,
    failure: undefined,
    apply: (command) => void run(command),
    write(command) {
      const { failure } = backend;
      if (failure !== undefined) return Promise.resolve({ ok: false, failure });
      backend.beforeWrite?.(command);
      if ('path' in command) writtenPaths.push(command.path);
      return Promise.resolve(run(command));
    },
    readBarrier() {
      const { failure } = backend;
      return Promise.resolve(failure === undefined ? { ok: true } : { ok: false, failure });
    },
  };
  return backend;
}

/** Builds a command that sets a key without a TTL. */
export function setKeyCommand(path: string, value: string): Command & { readonly kind: 'set' } {
  return { kind: 'set', path, value, dir: false, expiration: undefined, refresh: false };
}
