// The `lease` commands: grant, revoke, timetolive, list and keep-alive.
import { failures, rpcs } from '@corral/etcd3';
import type { MessageType, ResponseHeader } from '@corral/etcd3';
import { responseHeader } from '@corral/etcd3';
import { errorText } from '../command-line/error-text.js';
import { Exit, badArguments } from './exit.js';
import type { Context } from './context.js';
import type { Answer } from './display.js';
import { fieldLine, headerFields, messageForms } from './display.js';
import { decimalOf, leaseIdOf, onlyWord } from './flags.js';
import { goJsonFields } from './go-json.js';

export async function runLeaseGrant({ words, caller, limits, show }: Context): Promise<void> {
  const word = onlyWord(words, 'lease grant command needs TTL argument');
  const asked = decimalOf(word, (why) => badArguments(`bad TTL (${why})`));
  const answer = await caller.call('leaseGrant', { ttl: asked }, limits).catch((error: unknown) => {
    throw new Exit('error', `failed to grant lease (${errorText(error)})`);
  });
  const { id, ttl, error, header } = answer;
  show({
    simple: () => `lease ${hex(id)} granted with TTL(${ttl}s)\n`,
    fields: () => headerFields(header) + fieldLine('ID', id) + fieldLine('TTL', ttl),
    ...forms(rpcs.leaseGrant.response, answer, {
      ID: id,
      TTL: ttl,
      Error: JSON.stringify(error),
    }),
  });
}

export async function runLeaseRevoke({ words, caller, limits, show }: Context): Promise<void> {
  const id = oneId(words, 'lease revoke command needs 1 argument');
  const answer = await caller.call('leaseRevoke', { id }, limits).catch((error: unknown) => {
    throw new Exit('error', `failed to revoke lease (${errorText(error)})`);
  });
  show({
    simple: () => `lease ${hex(id)} revoked\n`,
    fields: () => headerFields(answer.header),
    ...messageForms(rpcs.leaseRevoke.response, answer),
  });
}

export async function runLeaseTimeToLive(context: Context): Promise<void> {
  const { words, flags, show } = context;
  const id = oneId(words, 'lease timetolive command needs lease ID as argument');
  const withKeys = flags.bool('keys');
  const answer = await ask(context, 'leaseTimeToLive', { id, keys: withKeys });
  const { ttl, grantedTtl, keys, header } = answer;
  show({
    simple: () => {
      if (grantedTtl === 0 && ttl === -1) return `lease ${hex(id)} already expired\n`;
      const times = `granted with TTL(${grantedTtl}s), remaining(${ttl}s)`;
      return `lease ${hex(id)} ${times}${withKeys ? `, attached keys([${keys.join(' ')}])` : ''}\n`;
    },
    fields: () =>
      headerFields(header) +
      fieldLine('ID', id) +
      fieldLine('TTL', ttl) +
      fieldLine('GrantedTTL', grantedTtl) +
      keys.map((key) => fieldLine('Key', key)).join(''),
    ...forms(rpcs.leaseTimeToLive.response, answer, {
      id,
      ttl,
      'granted-ttl': grantedTtl,
      keys: listOf(keys.map((key) => `"${Buffer.from(key, 'latin1').toString('base64')}"`)),
    }),
  });
}

export async function runLeaseList(context: Context): Promise<void> {
  const answer = await ask(context, 'leaseLeases', {});
  const { leases, header } = answer;
  context.show({
    simple: () =>
      `found ${leases.length} leases\n${leases.map(({ id }) => `${hex(id)}\n`).join('')}`,
    fields: () => headerFields(header) + leases.map(({ id }) => fieldLine('ID', id)).join(''),
    ...forms(rpcs.leaseLeases.response, answer, {
      leases: listOf(leases.map(({ id }) => `{"id":${id}}`)),
    }),
  });
}

/** Renews the lease until it expires or is revoked, or a single time with --once. */
export async function runLeaseKeepAlive(context: Context): Promise<void> {
  const { words, flags, caller, io, form, print, show } = context;
  const id = oneId(words, 'lease keep-alive command needs lease ID as argument');
  while (!io.signal.aborted) {
    const answer = await ask(context, 'leaseKeepAlive', { id });
    const { ttl, header } = answer;
    if (ttl === 0) {
      if (flags.bool('once')) throw new Exit('badConnection', failures.leaseNotFound.message);
      if (form === 'simple') print(`lease ${hex(id)} expired or revoked.\n`);
      return;
    }
    show({
      simple: () => `lease ${hex(id)} keepalived with TTL(${ttl})\n`,
      fields: () => headerFields(header) + fieldLine('ID', id) + fieldLine('TTL', ttl),
      ...forms(rpcs.leaseKeepAlive.response, answer, { ID: id, TTL: ttl }),
    });
    if (flags.bool('once')) return;
    await caller.clock.sleep((ttl * 1_000) / 3, { signal: io.signal }).catch(() => undefined);
  }
}

/** Calls a lease RPC and exits with `badConnection` if it fails, as these commands do in the original. */
async function ask<Name extends 'leaseTimeToLive' | 'leaseLeases' | 'leaseKeepAlive'>(
  { caller, limits }: Context,
  name: Name,
  request: Parameters<typeof caller.call<Name>>[1],
): ReturnType<typeof caller.call<Name>> {
  return caller.call(name, request, limits).catch((error: unknown) => {
    throw new Exit('badConnection', errorText(error));
  });
}

function oneId(words: readonly string[], missing: string): bigint {
  return leaseIdOf(onlyWord(words, missing));
}

/** In the JSON of these responses, the header's fields appear at the top level. */
function forms<T extends { readonly header: ResponseHeader | undefined }>(
  type: MessageType<T>,
  answer: T,
  facts: Readonly<Record<string, string | number | bigint>>,
): Required<Pick<Answer, 'json' | 'protobuf'>> {
  return {
    ...messageForms(type, answer),
    json: () => {
      const more = Object.entries(facts).map(([name, value]) => `"${name}":${value}`);
      return `{${[...goJsonFields(responseHeader, answer.header), ...more].join(',')}}\n`;
    },
  };
}

function listOf(elements: readonly string[]): string {
  return elements.length === 0 ? 'null' : `[${elements.join(',')}]`;
}

function hex(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, '0');
}
