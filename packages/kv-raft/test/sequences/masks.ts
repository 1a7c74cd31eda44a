// Normalizes responses for recording. Values that vary between runs are masked, indexes are
// relative to the start of the sequence, and common headers are reduced to one word each.
import type { RawResponse } from '../support/api/exchange.js';

export type Scope = {
  /** The store index before the sequence. */
  readonly baseIndex: number;
  /** The directory that the sequence works in, such as "/s17x". */
  readonly directory: string;
  readonly memberId: string;
  readonly peerUrl: string;
};

const contentTypeNames: Readonly<Record<string, string>> = {
  'application/json': 'json',
  'text/plain; charset=utf-8': 'text',
  'text/html; charset=utf-8': 'html',
};

/** Headers that are uninformative, differ between any two servers, or are shown in another form. */
const omittedHeaders = new Set([
  'connection',
  'content-length',
  'content-type',
  'date',
  'keep-alive',
  'vary',
  'x-etcd-cluster-id',
  'x-etcd-index',
  'x-raft-index',
  'x-raft-term',
]);

/**
 * Summarizes the status and headers, for example as "201 json cluster index=+1 raft". Uncommon
 * headers follow as name=value.
 */
export function formatHead({ status, headers }: Omit<RawResponse, 'body'>, scope: Scope): string {
  const fields = [String(status)];
  const type = headers['content-type'];
  if (type !== undefined) fields.push(contentTypeNames[type] ?? `type=${type}`);
  if (/^[0-9a-f]{1,16}$/.test(headers['x-etcd-cluster-id'] ?? '')) fields.push('cluster');
  const index = headers['x-etcd-index'];
  if (index !== undefined) fields.push(`index=${toRelativeIndex(index, scope.baseIndex)}`);
  if (/^\d+$/.test(headers['x-raft-index'] ?? '')) fields.push('raft');
  if (/^\d+$/.test(headers['x-raft-term'] ?? '')) fields.push('term');
  const otherHeaders = Object.entries(headers)
    .filter(([name]) => !omittedHeaders.has(name))
    .map(([name, value = '']) =>
      value === 'chunked' ? value : `${name}=${insertPlaceholders(value, scope)}`,
    );
  return [...fields, ...otherHeaders.sort()].join(' ');
}

/** Formats a body as one line. */
export function formatBody(body: string, scope: Scope): string {
  const masked = body
    // Collapse long runs of one character first, so that the other patterns do not have to scan
    // megabytes.
    .replace(/(.)\1{199,}/g, (run) => `{${run[0] ?? ''}*${run.length}}`)
    .replace(/"expiration":"[^"]*"/g, '"expiration":"*"')
    .replace(/"ttl":(-?\d+)/g, (_all, ttl: string) => `"ttl":${roundTtl(Number(ttl))}`)
    .replace(/"(modifiedIndex|createdIndex|index)":(\d+)/g, (_all, name: string, value: string) => {
      return `"${name}":${toRelativeIndex(value, scope.baseIndex)}`;
    })
    .replace(/0\d{19}/g, (name) => `<${toRelativeIndex(name, scope.baseIndex)}>`)
    .replace(/\[\d+ != \d+\]|\[\d+\/\d+\]/g, (comparison) => {
      return comparison.replace(/\d+/g, (value) => toRelativeIndex(value, scope.baseIndex));
    })
    .replaceAll('\n', '\\n');
  return insertPlaceholders(masked, scope);
}

/** Replaces values with their types, as in {"a":string,"b":[number]}. */
export function formatShape(body: string): string {
  return describeShape(JSON.parse(body));
}

function describeShape(value: unknown): string {
  if (Array.isArray(value)) return `[${value.length === 0 ? '' : describeShape(value[0])}]`;
  if (typeof value !== 'object' || value === null) return typeof value;
  const fields = Object.entries(value).map(([name, field]) => `"${name}":${describeShape(field)}`);
  return `{${fields.join(',')}}`;
}

function insertPlaceholders(text: string, scope: Scope): string {
  return text
    .replaceAll(scope.directory, '@')
    .replaceAll(`"${scope.memberId}"`, '"$id"')
    .replaceAll(scope.peerUrl, '$peer');
}

/** Formats an index as an offset from `baseIndex`. A number that is far from it is left unchanged. */
function toRelativeIndex(text: string, baseIndex: number): string {
  const value = Number(text);
  if (Math.abs(value - baseIndex) > 1_050) return text;
  return value < baseIndex ? `-${baseIndex - value}` : `+${value - baseIndex}`;
}

/**
 * Rounds a TTL up to a multiple of 100, so that the seconds that have passed since it was set do
 * not affect the recording. TTLs below 50 are masked, so one of 100 tolerates a stall of 50 s.
 */
function roundTtl(ttl: number): string {
  return ttl < 50 ? '*' : String(Math.ceil(ttl / 100) * 100);
}
