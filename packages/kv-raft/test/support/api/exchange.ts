// Helpers for sending HTTP requests to a member, and the types of v2 API responses.
import { sendRawRequest } from '@corral/etcd-client/testing';
import type { RawResponse } from '@corral/etcd-client/testing';

export { sendRawRequest, readResponse, openRawRequest } from '@corral/etcd-client/testing';
export type { RawResponse, RawRequest } from '@corral/etcd-client/testing';

export const formType = 'application/x-www-form-urlencoded';

export function get(baseUrl: string, path: string): Promise<RawResponse> {
  return sendRawRequest(baseUrl, { method: 'GET', path });
}

export function sendForm(
  baseUrl: string,
  method: string,
  path: string,
  body: string | Buffer,
): Promise<RawResponse> {
  return sendRawRequest(baseUrl, { method, path, headers: { 'Content-Type': formType }, body });
}

export function parseV2Response(response: RawResponse): V2Response {
  return JSON.parse(response.body) as V2Response;
}

export type ListedMember = {
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
};

export async function listMembers(url: string): Promise<readonly ListedMember[]> {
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

export type V2Response = {
  readonly action?: string;
  readonly node?: V2Node;
  readonly prevNode?: V2Node;
  readonly errorCode?: number;
  readonly message?: string;
  readonly cause?: string;
  readonly index?: number;
};
