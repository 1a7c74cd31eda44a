// Helpers for sending HTTP requests to a member, and the types of v2 API responses.
import { exchange } from '@corral/etcd-client/testing';
import type { Answer } from '@corral/etcd-client/testing';

export { exchange, finish, open } from '@corral/etcd-client/testing';
export type { Answer, Asked } from '@corral/etcd-client/testing';

export const formType = 'application/x-www-form-urlencoded';

export function get(baseUrl: string, path: string): Promise<Answer> {
  return exchange(baseUrl, { method: 'GET', path });
}

/** Sends a request with a form-encoded body. */
export function form(
  baseUrl: string,
  method: string,
  path: string,
  body: string | Buffer,
): Promise<Answer> {
  return exchange(baseUrl, { method, path, headers: { 'Content-Type': formType }, body });
}

export function parsed(response: Answer): V2Answer {
  return JSON.parse(response.body) as V2Answer;
}

export type ListedMember = {
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
};

/** Lists the members as the member at `url` sees them. */
export async function membersOf(url: string): Promise<readonly ListedMember[]> {
  const { body } = await get(url, '/v2/members');
  return (JSON.parse(body) as { readonly members: readonly ListedMember[] }).members;
}

export type V2Node = {
  readonly key?: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly ttl?: number;
  readonly expiration?: string;
  readonly nodes?: readonly V2Node[];
  readonly modifiedIndex?: number;
  readonly createdIndex?: number;
};

export type V2Answer = {
  readonly action?: string;
  readonly node?: V2Node;
  readonly prevNode?: V2Node;
  readonly errorCode?: number;
  readonly message?: string;
  readonly cause?: string;
  readonly index?: number;
};
