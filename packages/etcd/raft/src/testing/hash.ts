// A running 32-bit hash, used for the trace of a simulation run and for log prefixes.
import type { Entry } from '../messages.js';

export function mixHash(hash: number, value: number): number {
  let mixed = Math.imul(hash ^ (value + 0x7f4a7c15), 0x9e3779b1);
  mixed ^= mixed >>> 15;
  mixed = Math.imul(mixed, 0x85ebca77);
  return (mixed ^ (mixed >>> 13)) >>> 0;
}

/** Extends `prefixHash`, the hash of all earlier log entries, with one more entry. */
export function extendLogHash(prefixHash: number, { index, term, data, change }: Entry): number {
  const hash = mixBytes(mixHash(mixHash(prefixHash, index), term), data);
  if (change === undefined) return hash;
  return mixBytes(mixText(mixText(hash, change.kind), change.node), change.context);
}

function mixBytes(hash: number, bytes: Uint8Array): number {
  let mixed = mixHash(hash, bytes.length);
  // FNV-1a. This cheap hash is good enough for the bytes, because `mixHash` also mixes each entry
  // thoroughly.
  for (const byte of bytes) mixed = Math.imul(mixed ^ byte, 0x01000193);
  return mixed >>> 0;
}

function mixText(hash: number, text: string): number {
  let mixed = mixHash(hash, text.length);
  for (let i = 0; i < text.length; i += 1) mixed = mixHash(mixed, text.charCodeAt(i));
  return mixed;
}
