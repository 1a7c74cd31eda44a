// Runs `get` and `watch` against the v3 API. While ETCDCTL_API is unset, these v2 commands cover v3
// keys too.
import { failures } from '@corral/v3-protocol';
import { isApiMissingError, isServerV3OrLater } from '../both-apis/api-detection.js';
import { toByteString } from '../command-line/bytes.js';
import { errorText } from '../command-line/error-text.js';
import type { EtcdApiError } from '../errors.js';
import { createPrinter } from '../etcdctl3/cli/printer.js';
import { watchRenderers } from '../etcdctl3/commands/watch.js';
import { Etcd3Caller } from '../v3/caller.js';
import { isEtcd3Failure } from '../v3/errors.js';
import { watchResponses } from '../v3/watch.js';
import { EtcdctlExitError, v3ClientOptions } from './context.js';
import type { CommandContext } from './context.js';

const accessFailures = [
  failures.emptyUserName,
  failures.authenticationFailed,
  failures.permissionDenied,
];

/**
 * Prints the key in the v3 format. Resolves to false if the key does not exist in v3, and rejects
 * if that cannot be determined.
 */
export async function printFromV3(
  context: CommandContext,
  key: string,
  v2Error: EtcdApiError,
): Promise<boolean> {
  const { signal, stdout } = context;
  const { print, formatKeyValue } = createPrinter('simple', false, stdout);
  try {
    const keyValue = await withV3(context, signal, async (caller) => {
      return (await caller.call('range', { key: toByteString(key) }, { signal })).kvs[0];
    });
    if (keyValue !== undefined) print(formatKeyValue(keyValue));
    return keyValue !== undefined;
  } catch (error) {
    // Scripts written for v2 have no v3 credentials and look for the v2 error text, so print that too.
    const isDenied = accessFailures.some((failure) => isEtcd3Failure(error, failure));
    const v2Detail = isDenied ? `In the v2 API: ${v2Error.message} [${v2Error.index}]\n` : '';
    throw new EtcdctlExitError(4, `Error:  v3 API: ${errorText(error)}\n${v2Detail}`);
  }
}

/** Prints changes in the v3 format until `signal` aborts. Resolves immediately if the server lacks the v3 API. */
export async function watchV3(
  context: CommandContext,
  key: string,
  signal: AbortSignal,
  onStarted: () => void,
): Promise<void> {
  const printer = createPrinter('simple', false, context.stdout);
  await withV3(context, signal, async (caller) => {
    for await (const response of watchResponses(
      caller,
      { key: toByteString(key) },
      signal,
      onStarted,
    )) {
      printer.show(watchRenderers(response, printer));
    }
  });
}

/** Runs `use` with a temporary v3 caller. Resolves to undefined if the server lacks the v3 API. */
async function withV3<T>(
  context: CommandContext,
  signal: AbortSignal,
  use: (caller: Etcd3Caller) => Promise<T>,
): Promise<T | undefined> {
  const options = v3ClientOptions(context);
  if (!(await isServerV3OrLater(options, signal))) return undefined;
  const caller = new Etcd3Caller(options);
  try {
    return await use(caller);
  } catch (error) {
    if (isApiMissingError(error)) return undefined;
    throw error;
  } finally {
    caller.close();
  }
}
