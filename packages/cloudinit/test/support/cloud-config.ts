// Test helpers that parse and plan a cloud-config from its body, without the #cloud-config header.
import { planCloudConfig } from '../../src/apply/plan.js';
import type { Step } from '../../src/apply/plan.js';
import { parseUserData } from '../../src/check/parse.js';
import type { UserData } from '../../src/check/parse.js';
import type { Addresses } from '../../src/read/substitute.js';

/**
 * Parses `body` with the #cloud-config header prepended. Throws if the result is not a
 * cloud-config, but not if it merely has findings.
 */
export function parseBody(body: string): Extract<UserData, { kind: 'cloud-config' }> {
  const data = parseUserData(`#cloud-config\n${body}`);
  if (data.kind !== 'cloud-config') throw new Error(JSON.stringify(data));
  return data;
}

export function planBody(body: string, addresses: Addresses = {}): Step[] {
  return planCloudConfig(parseBody(body).config, addresses);
}
