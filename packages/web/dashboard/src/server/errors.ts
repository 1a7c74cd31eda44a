// Converts errors to HTTP responses with a matching status and a human-readable body.
import { ClusterError, describeLimit, errorFields, errorMessage } from '@corral/kit';
import type { ClusterErrorCode, Remedy } from '@corral/kit';
import type { FastifyError, FastifyReply } from 'fastify';
import type { ErrorResponse } from './api-types.js';

/** The size limit for JSON bodies. Key requests are streamed to a member, which has its own limit. */
export const bodyBytesMax = 2 * 1024 * 1024;

const statusByErrorCode: Partial<Readonly<Record<ClusterErrorCode, number>>> = {
  E_USAGE: 400,
  E_CONFIG: 400,
  E_UNKNOWN_CLUSTER: 404,
  E_UNKNOWN_NODE: 404,
  E_FAILED: 409,
  E_FAULT_UNAVAILABLE: 409,
  E_NODE_LACKS: 409,
  E_KEEPER_GONE: 503,
  E_NO_DOCKER: 503,
  E_NO_QUORUM: 503,
  E_TIMEOUT: 504,
};

export function toErrorResponse(error: unknown): {
  readonly status: number;
  readonly body: ErrorResponse;
} {
  if (error instanceof ClusterError) {
    const { code: id, message, remedies } = error;
    return { status: statusByErrorCode[id] ?? 500, body: { id, message, remedies } };
  }
  // Use the error's own status code, if any. Errors that get here normally come from Fastify, which rejects a
  // body that is too large or not JSON, for example.
  const { statusCode: status = 500 } = error as Partial<FastifyError>;
  const id = status < 500 ? 'E_USAGE' : 'E_FAILED';
  const message =
    status === 413
      ? `the request body is larger than the limit of ${describeLimit(bodyBytesMax)}`
      : errorMessage(error);
  return { status, body: { id, message, remedies: [] } };
}

export function sendError(reply: FastifyReply, error: unknown): FastifyReply {
  const { status, body } = toErrorResponse(error);
  const { stack } = errorFields(error);
  if (status === 500 && stack !== undefined) process.stderr.write(`a request failed: ${stack}\n`);
  return reply.code(status).send(body);
}

export function sendUsageError(
  reply: FastifyReply,
  status: 403 | 404,
  message: string,
  remedies: readonly Remedy[] = [],
): FastifyReply {
  return reply.code(status).send({ id: 'E_USAGE', message, remedies } satisfies ErrorResponse);
}
