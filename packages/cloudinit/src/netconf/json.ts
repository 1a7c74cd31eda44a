// Typed accessors for untrusted JSON. As in Go, a missing or null field yields the zero value. A
// field of the wrong type is an error that names its path.
import { failed } from './interfaces.js';

/** A JSON object and its path in the document. */
export type Place = { readonly path: string; readonly value: Readonly<Record<string, unknown>> };

export function documentOf(value: unknown): Place {
  return placeOf(value, '');
}

export function mappingAt(place: Place, key: string): Place {
  return placeOf(place.value[key], pathOf(place, key));
}

export function optionalAt(place: Place, key: string): Place | undefined {
  return (place.value[key] ?? undefined) === undefined ? undefined : mappingAt(place, key);
}

export function textAt(place: Place, key: string): string {
  return asText(place.value[key], pathOf(place, key));
}

export function numberAt(place: Place, key: string): number {
  const value = place.value[key] ?? 0;
  if (typeof value === 'number' && Number.isInteger(value)) return value;
  throw unfit(pathOf(place, key), 'a whole number');
}

export function booleanAt(place: Place, key: string): boolean {
  const value = place.value[key] ?? false;
  if (typeof value === 'boolean') return value;
  throw unfit(pathOf(place, key), 'true or false');
}

export function textsAt(place: Place, key: string): string[] {
  return listAt(place, key).map((value, i) => asText(value, `${pathOf(place, key)}[${i}]`));
}

export function mappingsAt(place: Place, key: string): Place[] {
  return listAt(place, key).map((value, i) => placeOf(value, `${pathOf(place, key)}[${i}]`));
}

function listAt(place: Place, key: string): readonly unknown[] {
  const value = place.value[key] ?? [];
  if (Array.isArray(value)) return value;
  throw unfit(pathOf(place, key), 'a list');
}

function placeOf(value: unknown, path: string): Place {
  const known = value ?? {};
  if (!isMapping(known)) throw unfit(path, 'an object');
  return { path, value: known };
}

function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function asText(value: unknown, path: string): string {
  const known = value ?? '';
  if (typeof known === 'string') return known;
  throw unfit(path, 'a string');
}

function pathOf(place: Place, key: string): string {
  return place.path === '' ? key : `${place.path}.${key}`;
}

function unfit(path: string, wanted: string): Error {
  return failed(`${path === '' ? 'the network configuration' : path} is not ${wanted}`);
}
