// The `exec-watch` command, which starts a program for every change to a key. It runs until
// interrupted and does not wait for the programs (etcdctl 2.3, `exec-watch --help`).
import { posix } from 'node:path';
import type { KeyResponse } from '../responses.js';
import { errorMessage } from '@corral/kit';
import { readNumber } from './flags.js';
import { EtcdctlExitError } from './context.js';
import type { CommandContext } from './context.js';

/**
 * Runs until it is interrupted (exit code 0), the watch fails, or the program cannot be started
 * (exit code 1).
 *
 * `--after-index N` starts at index N+1, as in `watch`. etcdctl 2.3 started at N+2 (#5741).
 */
export async function runExecWatch(context: CommandContext): Promise<number> {
  const { parsed, client, signal } = context;
  const [key, ...program] = parsed.args;
  if (key === undefined || program.length === 0) {
    throw new EtcdctlExitError(1, 'Error:  key and command to exec required\n');
  }
  const recursive = parsed.flags.has('recursive');
  const afterIndex = readNumber(parsed, 'after-index');
  const waitIndex = afterIndex === 0 ? {} : { waitIndex: afterIndex + 1 };
  const spawnFailure = new AbortController();
  const watchSignal = AbortSignal.any([signal, spawnFailure.signal]);
  try {
    for await (const event of client.watch(posix.join('/', key), {
      recursive,
      signal: watchSignal,
      ...waitIndex,
    })) {
      if (event.node.dir) {
        context.stderr(`Ignored dir ${event.node.key} change\n`);
        continue;
      }
      void context
        .runProgram(program, { variables: eventVariables(event), background: true })
        .catch((error: unknown) => {
          const text = `exec: "${program[0] ?? ''}": ${errorMessage(error)}\n`;
          spawnFailure.abort(new EtcdctlExitError(1, text));
        });
    }
  } catch (error) {
    if (!watchSignal.aborted) throw error;
  }
  if (spawnFailure.signal.aborted) throw spawnFailure.signal.reason;
  return 0;
}

function eventVariables({ action, node }: KeyResponse): Readonly<Record<string, string>> {
  return {
    ETCD_WATCH_ACTION: action,
    ETCD_WATCH_MODIFIED_INDEX: String(node.modifiedIndex),
    ETCD_WATCH_KEY: node.key,
    ETCD_WATCH_VALUE: node.value ?? '',
  };
}
