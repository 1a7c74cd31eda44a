// Typed accessors for untrusted JSON. As in Go, a missing or null field yields the zero value. A
// field of the wrong type is an error that names its path.
import { netconfError } from './interfaces.js';

export type JsonObject = {
  readonly path: string;
  readonly value: Readonly<Record<string, unknown>>;
};

export function toRootObject(value: unknown): JsonObject {
  return toJsonObject(value, '');
}

export function getObject(parent: JsonObject, key: string): JsonObject {
  return toJsonObject(parent.value[key], childPath(parent, key));
}

export function getOptionalObject(parent: JsonObject, key: string): JsonObject | undefined {
  return (parent.value[key] ?? undefined) === undefined ? undefined : getObject(parent, key);
}

export function getString(parent: JsonObject, key: string): string {
  return expectString(parent.value[key], childPath(parent, key));
}

export function getInteger(parent: JsonObject, key: string): number {
  const value = parent.value[key] ?? 0;
  if (typeof value === 'number' && Number.isInteger(value)) return value;
  throw typeError(childPath(parent, key), 'a whole number');
}

export function getBoolean(parent: JsonObject, key: string): boolean {
  const value = parent.value[key] ?? false;
  if (typeof value === 'boolean') return value;
  throw typeError(childPath(parent, key), 'true or false');
}

export function getStrings(parent: JsonObject, key: string): string[] {
  return getArray(parent, key).map((value, i) =>
    expectString(value, `${childPath(parent, key)}[${i}]`),
  );
}

export function getObjects(parent: JsonObject, key: string): JsonObject[] {
  return getArray(parent, key).map((value, i) =>
    toJsonObject(value, `${childPath(parent, key)}[${i}]`),
  );
}

function getArray(parent: JsonObject, key: string): readonly unknown[] {
  const value = parent.value[key] ?? [];
  if (Array.isArray(value)) return value;
  throw typeError(childPath(parent, key), 'a list');
}

function toJsonObject(value: unknown, path: string): JsonObject {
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

function childPath(parent: JsonObject, key: string): string {
  return parent.path === '' ? key : `${parent.path}.${key}`;
}

function typeError(path: string, expectedType: string): Error {
  return netconfError(`${path === '' ? 'the network configuration' : path} is not ${expectedType}`);
}
