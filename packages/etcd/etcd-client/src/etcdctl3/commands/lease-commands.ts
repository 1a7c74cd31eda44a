// The `lease` commands: grant, revoke, timetolive, list and keep-alive.
import { failures, rpcs } from '@corral/v3-protocol';
import type { MessageType, ResponseHeader } from '@corral/v3-protocol';
import { responseHeader } from '@corral/v3-protocol';
import { errorText } from '../../command-line/error-text.js';
import { ExitError, badArguments } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';
import type { Renderers } from '../cli/printer.js';
import { fieldLine, headerFields, messageRenderers } from '../cli/printer.js';
import { parseDecimal, parseLeaseId, requireSingleArg } from '../cli/flags.js';
import { goJsonFields } from '../go-format/go-json.js';

export async function runLeaseGrant({
  args,
  caller,
  callOptions,
  show,
}: CommandContext): Promise<void> {
  const arg = requireSingleArg(args, 'lease grant command needs TTL argument');
  const requestedTtl = parseDecimal(arg, (reason) => badArguments(`bad TTL (${reason})`));
  const response = await caller
    .call('leaseGrant', { ttl: requestedTtl }, callOptions)
    .catch((error: unknown) => {
      throw new ExitError('error', `failed to grant lease (${errorText(error)})`);
    });
  const { id, ttl, error, header } = response;
  show({
    simple: () => `lease ${formatLeaseId(id)} granted with TTL(${ttl}s)\n`,
    fields: () => headerFields(header) + fieldLine('ID', id) + fieldLine('TTL', ttl),
    ...leaseRenderers(rpcs.leaseGrant.response, response, {
      ID: id,
      TTL: ttl,
      Error: JSON.stringify(error),
    }),
  });
}

export async function runLeaseRevoke({
  args,
  caller,
  callOptions,
  show,
}: CommandContext): Promise<void> {
  const id = parseLeaseIdArg(args, 'lease revoke command needs 1 argument');
  const response = await caller.call('leaseRevoke', { id }, callOptions).catch((error: unknown) => {
    throw new ExitError('error', `failed to revoke lease (${errorText(error)})`);
  });
  show({
    simple: () => `lease ${formatLeaseId(id)} revoked\n`,
    fields: () => headerFields(response.header),
    ...messageRenderers(rpcs.leaseRevoke.response, response),
  });
}

export async function runLeaseTimeToLive(context: CommandContext): Promise<void> {
  const { args, flags, show } = context;
  const id = parseLeaseIdArg(args, 'lease timetolive command needs lease ID as argument');
  const withKeys = flags.bool('keys');
  const response = await callLeaseRpc(context, 'leaseTimeToLive', { id, keys: withKeys });
  const { ttl, grantedTtl, keys, header } = response;
  show({
    simple: () => {
      if (grantedTtl === 0 && ttl === -1) return `lease ${formatLeaseId(id)} already expired\n`;
      const ttlText = `granted with TTL(${grantedTtl}s), remaining(${ttl}s)`;
      return `lease ${formatLeaseId(id)} ${ttlText}${withKeys ? `, attached keys([${keys.join(' ')}])` : ''}\n`;
    },
    fields: () =>
      headerFields(header) +
      fieldLine('ID', id) +
      fieldLine('TTL', ttl) +
      fieldLine('GrantedTTL', grantedTtl) +
      keys.map((key) => fieldLine('Key', key)).join(''),
    ...leaseRenderers(rpcs.leaseTimeToLive.response, response, {
      id,
      ttl,
      'granted-ttl': grantedTtl,
      keys: jsonArrayOrNull(
        keys.map((key) => `"${Buffer.from(key, 'latin1').toString('base64')}"`),
      ),
    }),
  });
}

export async function runLeaseList(context: CommandContext): Promise<void> {
  const response = await callLeaseRpc(context, 'leaseLeases', {});
  const { leases, header } = response;
  context.show({
    simple: () =>
      `found ${leases.length} leases\n${leases.map(({ id }) => `${formatLeaseId(id)}\n`).join('')}`,
    fields: () => headerFields(header) + leases.map(({ id }) => fieldLine('ID', id)).join(''),
    ...leaseRenderers(rpcs.leaseLeases.response, response, {
      leases: jsonArrayOrNull(leases.map(({ id }) => `{"id":${id}}`)),
    }),
  });
}

/** Renews the lease until it expires or is revoked, or a single time with --once. */
export async function runLeaseKeepAlive(context: CommandContext): Promise<void> {
  const { args, flags, caller, io, format, print, show } = context;
  const id = parseLeaseIdArg(args, 'lease keep-alive command needs lease ID as argument');
  while (!io.signal.aborted) {
    const response = await callLeaseRpc(context, 'leaseKeepAlive', { id });
    const { ttl, header } = response;
    if (ttl === 0) {
      if (flags.bool('once')) throw new ExitError('badConnection', failures.leaseNotFound.message);
      if (format === 'simple') print(`lease ${formatLeaseId(id)} expired or revoked.\n`);
      return;
    }
    show({
      simple: () => `lease ${formatLeaseId(id)} keepalived with TTL(${ttl})\n`,
      fields: () => headerFields(header) + fieldLine('ID', id) + fieldLine('TTL', ttl),
      ...leaseRenderers(rpcs.leaseKeepAlive.response, response, { ID: id, TTL: ttl }),
    });
    if (flags.bool('once')) return;
    await caller.clock.sleep((ttl * 1_000) / 3, { signal: io.signal }).catch(() => undefined);
  }
}

/** Calls a lease RPC and exits with `badConnection` if it fails, as these commands do in the original. */
async function callLeaseRpc<Name extends 'leaseTimeToLive' | 'leaseLeases' | 'leaseKeepAlive'>(
  { caller, callOptions }: CommandContext,
  name: Name,
  request: Parameters<typeof caller.call<Name>>[1],
): ReturnType<typeof caller.call<Name>> {
  return caller.call(name, request, callOptions).catch((error: unknown) => {
    throw new ExitError('badConnection', errorText(error));
  });
}

function parseLeaseIdArg(args: readonly string[], message: string): bigint {
  return parseLeaseId(requireSingleArg(args, message));
}

/**
 * Returns the JSON and protobuf renderers for a lease response. Its JSON has the header's fields at
 * the top level, followed by `fields`.
 */
function leaseRenderers<T extends { readonly header: ResponseHeader | undefined }>(
  type: MessageType<T>,
  response: T,
  fields: Readonly<Record<string, string | number | bigint>>,
): Required<Pick<Renderers, 'json' | 'protobuf'>> {
  return {
    ...messageRenderers(type, response),
    json: () => {
      const leaseFields = Object.entries(fields).map(([name, value]) => `"${name}":${value}`);
      return `{${[...goJsonFields(responseHeader, response.header), ...leaseFields].join(',')}}\n`;
    },
  };
}

function jsonArrayOrNull(elements: readonly string[]): string {
  return elements.length === 0 ? 'null' : `[${elements.join(',')}]`;
}

function formatLeaseId(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0');
}
