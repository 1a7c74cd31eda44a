// All message types of the package, collected from its exports and from `rpcs`.
import * as etcd3 from '../../src/index.js';
import { MessageType, rpcs } from '../../src/index.js';

type AnyType = MessageType<Record<string, unknown>>;

const rpcMessageTypes = Object.values(rpcs).flatMap(({ request, response }) => [request, response]);

export const messageTypes = [
  ...new Set([...Object.values<unknown>(etcd3), ...rpcMessageTypes]),
].filter((value): value is AnyType => value instanceof MessageType);
