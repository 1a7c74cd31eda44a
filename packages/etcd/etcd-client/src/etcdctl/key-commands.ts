// The v2 commands that read, write and watch keys.
import { posix } from 'node:path';
import type { KeyResponse } from '../responses.js';
import { errorText } from '../command-line/error-text.js';
import { EtcdApiError, isEtcdError } from '../errors.js';
import type { SetOptions } from '../keys.js';
import { readNumber } from './flags.js';
import { renderListing, renderResponse, renderSimple } from './output.js';
import { EtcdctlExitError } from './context.js';
import type { CommandContext } from './context.js';

export async function runKeyCommand(context: CommandContext): Promise<number> {
  const { parsed, client } = context;
  const { command, flags } = parsed;
  const key = (): string => {
    const [arg] = parsed.args;
    if (arg === undefined) throw new EtcdctlExitError(1, 'Error:  key required\n');
    return posix.join('/', arg);
  };
  const hasFlag = (name: string): boolean => flags.has(name);
  const ttl = readNumber(parsed, 'ttl');
  const writeOptions = (): SetOptions => ({
    ...context.callOptions(),
    ...(ttl === 0 ? {} : { ttl }),
  });
  switch (command) {
    case 'get': {
      const options = {
        ...context.callOptions(),
        sorted: hasFlag('sort'),
        quorum: hasFlag('quorum'),
      };
      const response = await client.keys.get(key(), options).catch(async (error: unknown) => {
        if (await tryPrintFromV3(context, error)) return undefined;
        throw error;
      });
      if (response === undefined) return 0;
      if (response.node.dir)
        throw new EtcdctlExitError(1, `${response.node.key}: is a directory\n`);
      return print(context, response);
    }
    case 'set': {
      const prevIndex = readNumber(parsed, 'swap-with-index') || undefined;
      const prevValue = flags.get('swap-with-value')?.[0] || undefined;
      const [name, value] = [key(), await readValue(context)];
      return print(
        context,
        await client.keys.set(name, value, { ...writeOptions(), prevValue, prevIndex }),
      );
    }
    case 'mk': {
      const [name, value] = [key(), await readValue(context)];
      const response = hasFlag('in-order')
        ? await client.keys.createInOrder(name, value, writeOptions())
        : await client.keys.set(name, value, { ...writeOptions(), prevExist: false });
      return print(context, response);
    }
    case 'update': {
      const [name, value] = [key(), await readValue(context)];
      return print(
        context,
        await client.keys.set(name, value, { ...writeOptions(), prevExist: true }),
      );
    }
    case 'mkdir':
    case 'setdir':
    case 'updatedir': {
      const prevExist = { mkdir: false, setdir: undefined, updatedir: true }[command];
      const options = { ...writeOptions(), dir: true, prevExist };
      return print(context, await client.keys.set(key(), undefined, options), () => '');
    }
    case 'rm':
    case 'rmdir':
      return remove(context, key());
    case 'ls': {
      const options = {
        ...context.callOptions(),
        sorted: hasFlag('sort'),
        recursive: hasFlag('recursive'),
        quorum: hasFlag('quorum'),
      };
      const response = await client.keys.get(posix.join('/', parsed.args[0] ?? ''), options);
      return print(context, response, ({ node }) => renderListing(node, hasFlag('p')));
    }
    case 'watch':
      return usesBothApis(context) && flags.size === 0
        ? watchBoth(context, key())
        : watch(context, key());
    default:
      throw new EtcdctlExitError(3, `No help topic for '${command}'\n`);
  }
}

function usesBothApis({ mayUseBothApis, outputFormat, parsed }: CommandContext): boolean {
  return mayUseBothApis === true && outputFormat === 'simple' && parsed.args[0] !== '';
}

/**
 * Handles a v2 `get` that failed because the key is missing or access was denied, by looking for
 * the key in v3. Resolves to true if it was found there and printed.
 */
async function tryPrintFromV3(context: CommandContext, error: unknown): Promise<boolean> {
  if (!usesBothApis(context) || !(error instanceof EtcdApiError)) return false;
  const isMissing = isEtcdError(error, 100);
  if (!isMissing && !isEtcdError(error, 110)) return false;
  const { printFromV3 } = await import('./v3-keys.js');
  const printed = printFromV3(context, context.parsed.args[0] ?? '', error);
  // If both APIs deny access, report only the v2 error.
  return isMissing ? printed : printed.catch(() => false);
}

async function remove(context: CommandContext, key: string): Promise<number> {
  const { client, parsed } = context;
  const { flags, command } = parsed;
  const prevIndex = readNumber(parsed, 'with-index') || undefined;
  const recursive = flags.has('recursive');
  const response = await client.keys.delete(key, {
    ...context.callOptions(),
    dir: command === 'rmdir' || flags.has('dir'),
    recursive,
    prevValue: flags.get('with-value')?.[0] || undefined,
    prevIndex,
  });
  return print(context, response);
}

/**
 * Watches a key in both APIs. Prints v3 changes as they arrive, and exits after the first v2
 * change. This matches the behavior of each API's own etcdctl. If one API rejects the user, the
 * other is still watched.
 */
async function watchBoth(context: CommandContext, key: string): Promise<number> {
  const { watchV3 } = await import('./v3-keys.js');
  const stopWatching = new AbortController();
  const signal = AbortSignal.any([context.signal, stopWatching.signal]);
  const warn = (api: string, error: unknown): void =>
    context.stderr(`Warning: not watching the ${api} API: ${errorText(error)}\n`);
  let onV3Started = (): void => undefined;
  const v3Started = new Promise<true>((resolve) => (onV3Started = () => resolve(true)));
  const [arg = ''] = context.parsed.args;
  const v3Watch = watchV3(context, arg, signal, onV3Started).catch((error: unknown) => {
    if (!signal.aborted) warn('v3', error);
  });
  try {
    return await watch(context, key);
  } catch (error) {
    if (!isEtcdError(error, 110) || (await Promise.race([v3Started, v3Watch])) !== true)
      throw error;
    warn('v2', error);
    await v3Watch;
    if (context.signal.aborted) return 0;
    throw error;
  } finally {
    stopWatching.abort();
    await v3Watch;
  }
}

async function watch(context: CommandContext, key: string): Promise<number> {
  const { client, parsed, signal } = context;
  const { flags } = parsed;
  const recursive = flags.has('recursive');
  const forever = flags.has('forever');
  const afterIndex = readNumber(parsed, 'after-index');
  const waitIndex = afterIndex === 0 ? {} : { waitIndex: afterIndex + 1 };
  try {
    for await (const event of client.watch(key, { recursive, signal, ...waitIndex })) {
      // Changes to directories are skipped and do not end the watch.
      if (event.node.dir) continue;
      if (recursive) context.stdout(`[${event.action}] ${event.node.key}\n`);
      print(context, event);
      if (!forever) return 0;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return 0;
}

function print(
  context: CommandContext,
  response: KeyResponse,
  formatSimple: (response: KeyResponse) => string = renderSimple,
): number {
  const { stdout, stderr } = renderResponse(context.outputFormat, response, formatSimple);
  if (stdout !== '') context.stdout(stdout);
  if (stderr !== '') context.stderr(stderr);
  return 0;
}

/** Returns the value to write: the second argument or, if there is none, all of standard input. */
async function readValue({ parsed, readInput }: CommandContext): Promise<string> {
  const [, arg] = parsed.args;
  if (arg !== undefined) return arg;
  const value = await readInput();
  if (value === '') throw new EtcdctlExitError(1, 'Error:  value required\n');
  return value;
}
