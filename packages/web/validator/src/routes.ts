// A Fastify plugin that serves the page and its two validation endpoints, standalone or inside a
// larger server:
//   app.register(validatorRoutes, { prefix: '/cloud-config' })
import type { FastifyError, FastifyInstance, FastifyReply } from 'fastify';
import {
  CloudinitError,
  checkParsedUserData,
  buildCheckReport,
  explainPlan,
  parseUserData,
  readUserData,
  toLegacyReport,
  userDataText,
} from '@corral/cloudinit';
import type { LegacyReportEntry } from '@corral/cloudinit';
import { TextEncodingError, checkHostAndOrigin } from '@corral/kit';
import { page } from '#page';
import type { CheckResponse } from './check-response.js';
import { textBytesMax, tooLargeMessage } from './limits.js';
import { securityHeaders, buildContentSecurityPolicy } from './page-headers.js';
import { runWithTimeout } from './time-limit.js';

export type ValidatorRoutesOptions = {
  /**
   * The host names that clients may use in the Host header, in addition to IP addresses and
   * localhost. If omitted, the enclosing server must check the Host and Origin headers itself.
   */
  readonly names?: readonly string[];
};

const checkTimeoutMs = 5_000;
const timeoutMessage = `validation timed out after ${checkTimeoutMs / 1_000} s`;

const contentSecurityPolicy = buildContentSecurityPolicy(page);

export function validatorRoutes(
  app: FastifyInstance,
  { names: allowedHosts }: ValidatorRoutesOptions,
  done: () => void,
): void {
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, callback) =>
    callback(null, body),
  );
  app.addHook('onRequest', async (request, reply) => {
    reply.headers(securityHeaders);
    const rejection = allowedHosts && checkHostAndOrigin(request.headers, allowedHosts);
    if (rejection !== undefined) await sendError(reply, 403, rejection);
  });
  app.setErrorHandler((error: FastifyError, _request, reply) => {
    const code = isDecodingError(error) ? 400 : (error.statusCode ?? 500);
    if (code === 500) process.stderr.write(`a request failed: ${error.stack ?? error.message}\n`);
    return sendError(reply, code, code === 413 ? tooLargeMessage : error.message);
  });

  app.get('/', { prefixTrailingSlash: 'slash' }, (_request, reply) =>
    reply
      .type('text/html; charset=utf-8')
      .header('Content-Security-Policy', contentSecurityPolicy)
      .send(page.html),
  );
  app.get('/health', () => ({ result: null }));
  app.post('/check', { bodyLimit: textBytesMax }, (request, reply) => {
    const response = runWithTimeout(checkTimeoutMs, () => checkText(bodyToBuffer(request.body)));
    return response ?? sendError(reply, 422, timeoutMessage);
  });
  app.put('/validate', { bodyLimit: textBytesMax }, (request, reply) => {
    const response = runWithTimeout(checkTimeoutMs, () => ({
      result: validateInLegacyFormat(bodyToBuffer(request.body)),
    }));
    return response ?? sendError(reply, 422, timeoutMessage);
  });
  done();
}

/** The message is repeated as a finding in `result`, for scripts that only read findings. */
function sendError(reply: FastifyReply, code: number, message: string): FastifyReply {
  return reply.code(code).send({ message, result: [{ kind: 'error', line: 0, message }] });
}

function isDecodingError(error: Error): boolean {
  return error instanceof CloudinitError || error instanceof TextEncodingError;
}

function bodyToBuffer(body: unknown): Buffer {
  return Buffer.isBuffer(body) ? body : Buffer.alloc(0);
}

const reportFileName = 'cloud-config';

/** The validator does not know which node the config is for, so variables such as $private_ipv4 get no values. */
const noAddresses = {};

/**
 * Builds the response for POST /check. Throws a CloudinitError or TextEncodingError if the bytes
 * cannot be decoded as text.
 */
function checkText(bytes: Buffer) {
  const { text, notes } = readUserData(bytes);
  const data = parseUserData(text, { notes });
  return {
    ...buildCheckReport([{ file: reportFileName, check: checkParsedUserData(data, text) }]),
    plan: data.kind === 'cloud-config' ? explainPlan(data.config, noAddresses) : [],
  } satisfies CheckResponse;
}

/**
 * Returns the findings in the format of CoreOS's original web validator, or null if there are none.
 * Throws a CloudinitError or TextEncodingError if the bytes cannot be decoded as text.
 * (coreos/container-linux-userdata-validator, validate.go)
 */
function validateInLegacyFormat(bytes: Buffer): readonly LegacyReportEntry[] | null {
  const entries = toLegacyReport(parseUserData(userDataText(bytes)));
  return entries.length === 0 ? null : entries;
}
