// Typed accessors for untrusted JSON. As in Go, a missing or null field yields the zero value. A
// field of the wrong type is an error that names its path.
import { failed } from './interfaces.js';

/** A JSON object and its path in the document. */
export type Place = { readonly path: string; readonly value: Readonly<Record<string, unknown>> };

export function documentOf(value: unknown): Place {
  return toJsonObject(value, '');
}

export function mappingAt(parent: Place, key: string): Place {
  return toJsonObject(parent.value[key], childPath(parent, key));
}

export function optionalAt(parent: Place, key: string): Place | undefined {
  return (parent.value[key] ?? undefined) === undefined ? undefined : mappingAt(parent, key);
}

export function textAt(parent: Place, key: string): string {
  return expectString(parent.value[key], childPath(parent, key));
}

export function numberAt(parent: Place, key: string): number {
  const value = parent.value[key] ?? 0;
  if (typeof value === 'number' && Number.isInteger(value)) return value;
  throw typeError(childPath(parent, key), 'a whole number');
}

export function booleanAt(parent: Place, key: string): boolean {
  const value = parent.value[key] ?? false;
  if (typeof value === 'boolean') return value;
  throw typeError(childPath(parent, key), 'true or false');
}

export function textsAt(parent: Place, key: string): string[] {
  return getArray(parent, key).map((value, i) =>
    expectString(value, `${childPath(parent, key)}[${i}]`),
  );
}

export function mappingsAt(parent: Place, key: string): Place[] {
  return getArray(parent, key).map((value, i) =>
    toJsonObject(value, `${childPath(parent, key)}[${i}]`),
  );
}

function getArray(parent: Place, key: string): readonly unknown[] {
  const value = parent.value[key] ?? [];
  if (Array.isArray(value)) return value;
  throw typeError(childPath(parent, key), 'a list');
}

function toJsonObject(value: unknown, path: string): Place {
  const valueOrDefault = value ?? {};
  if (!isRecord(valueOrDefault)) throw typeError(path, 'an object');
  return { path, value: valueOrDefault };
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function expectString(value: unknown, path: string): string {
  const valueOrDefault = value ?? '';
  if (typeof valueOrDefault === 'string') return valueOrDefault;
  throw typeError(path, 'a string');
}

function childPath(parent: Place, key: string): string {
  return parent.path === '' ? key : `${parent.path}.${key}`;
}

function typeError(path: string, expectedType: string): Error {
  return failed(`${path === '' ? 'the network configuration' : path} is not ${expectedType}`);
}
