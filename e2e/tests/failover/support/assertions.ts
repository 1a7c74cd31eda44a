// Assertions whose first line says what went wrong, and on which node.
import { isDeepStrictEqual } from 'node:util';
import { expect } from 'corral/vitest';
import type { ClusterMonitor } from 'corral/vitest';

/** Asserts that a linearizable read via `node` returns the last acknowledged value of `key`. */
export async function expectValue(
  client: ClusterMonitor['client'],
  node: string,
  key: string,
  value: string,
): Promise<void> {
  const message = `a read via ${node} missed the acknowledged write ${key}=${value}`;
  expect(await client.via(node).get(key), message).toBe(value);
}

/** Like `toEqual`, and adds the names of the fields that differ to `message`. */
export function expectSameFields(actual: object, expected: object, message: string): void {
  const names = Object.keys({ ...expected, ...actual }).filter(
    (name) => !isDeepStrictEqual(Reflect.get(actual, name), Reflect.get(expected, name)),
  );
  expect(actual, `${message} (${names.join(', ')})`).toEqual(expected);
}

/** Like `rejects.toThrow(reason)`, which would omit `message` if the request succeeds. */
export async function expectRejection(
  request: Promise<unknown>,
  reason: string | RegExp,
  message: string,
): Promise<void> {
  expect(await request.then(() => expect.fail(message), String), message).toMatch(reason);
}
