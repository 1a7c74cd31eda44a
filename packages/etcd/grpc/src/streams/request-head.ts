// Parses and validates the header fields of a request.
import type { HeaderField } from '../hpack/static-table.js';
import type { Metadata, Method, MethodsByPath } from '../api/methods.js';
import { grpcStatus } from '../api/status.js';

/** The error for a gRPC request whose headers alone show that it cannot be served. */
type Rejection = {
  readonly httpStatus: number;
  readonly code: number;
  readonly message: string;
};

export class RequestHead implements Metadata {
  readonly fields: readonly HeaderField[];
  /** Whether the fields form a well-formed HTTP/2 request. */
  readonly isValid: boolean;
  readonly httpMethod: string;
  readonly path: string;
  readonly authority: string;
  readonly contentType: string;
  readonly isGrpc: boolean;
  readonly timeoutMs: number | undefined;
  readonly isGzip: boolean;
  readonly method: Method | undefined;
  readonly rejection: Rejection | undefined;

  constructor(fields: readonly HeaderField[], services: MethodsByPath) {
    let httpMethod = '';
    let path = '';
    let authority = '';
    let scheme = '';
    let contentType = '';
    let timeout: string | undefined;
    let encoding = '';
    let isValid = true;
    let hasRegularField = false;
    for (const { name, value, isSound: isValidField } of fields) {
      if (!isValidField) isValid = false;
      if (name.charCodeAt(0) === colon) {
        if (hasRegularField) isValid = false;
        if (name === ':path' && path === '') path = value;
        else if (name === ':method' && httpMethod === '') httpMethod = value;
        else if (name === ':scheme' && scheme === '') scheme = value;
        else if (name === ':authority' && authority === '') authority = value;
        else isValid = false;
        continue;
      }
      hasRegularField = true;
      if (name === 'content-type') contentType = value;
      else if (name === 'grpc-timeout') timeout = value;
      else if (name === 'grpc-encoding') encoding = value;
      else if (name === 'te' ? value !== 'trailers' : forbiddenHeaders.has(name)) isValid = false;
    }
    this.fields = fields;
    this.isValid = isValid && httpMethod !== '' && path !== '' && scheme !== '';
    this.httpMethod = httpMethod;
    this.path = path;
    this.authority = authority;
    this.contentType = contentType;
    this.isGrpc = grpcContentTypePattern.test(contentType);
    this.timeoutMs = timeout === undefined ? undefined : parseGrpcTimeout(timeout);
    this.isGzip = encoding === 'gzip';
    this.method = services.get(path);
    this.rejection = this.isGrpc ? this.#checkGrpcRequest(services, timeout, encoding) : undefined;
  }

  get(fieldName: string): string | undefined {
    return this.fields.find(({ name }) => name === fieldName)?.value;
  }

  *[Symbol.iterator](): Iterator<readonly [name: string, value: string]> {
    for (const { name, value } of this.fields) {
      if (name.charCodeAt(0) !== colon) yield [name, value];
    }
  }

  #checkGrpcRequest(
    services: MethodsByPath,
    timeout: string | undefined,
    encoding: string,
  ): Rejection | undefined {
    if (this.httpMethod !== 'POST') {
      const message = `Received a HEADERS frame with :method "${this.httpMethod}" which should be POST`;
      return { httpStatus: 405, code: grpcStatus.internal, message };
    }
    if (timeout !== undefined && this.timeoutMs === undefined) {
      const message = `malformed grpc-timeout: "${timeout}"`;
      return { httpStatus: 400, code: grpcStatus.internal, message };
    }
    const message =
      this.method === undefined ? unknownMethodMessage(this.path, services) : undefined;
    if (message !== undefined) return { httpStatus: 200, code: grpcStatus.unimplemented, message };
    if (['', 'identity', 'gzip'].includes(encoding)) return undefined;
    return {
      httpStatus: 200,
      code: grpcStatus.unimplemented,
      message: `grpc: Decompressor is not installed for grpc-encoding "${encoding}"`,
    };
  }
}

const colon = 0x3a;
/** Connection-specific HTTP/1.1 headers, which HTTP/2 forbids. */
const forbiddenHeaders = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'transfer-encoding',
  'upgrade',
]);
const grpcContentTypePattern = /^application\/grpc(?:[+;][ -~]{0,100})?$/;
const msPerUnit: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

function parseGrpcTimeout(text: string): number | undefined {
  const unit = msPerUnit[text.slice(-1)];
  const digits = text.slice(0, -1);
  return unit === undefined || !/^\d{1,8}$/.test(digits) ? undefined : Number(digits) * unit;
}

/** Returns the error message for an unknown method. It uses grpc-go's wording, because clients display it. */
function unknownMethodMessage(path: string, services: MethodsByPath): string {
  const slash = path.lastIndexOf('/');
  if (slash <= 0) return `malformed method name: "${path}"`;
  const service = path.slice(1, slash);
  for (const methodPath of services.keys()) {
    if (methodPath.startsWith(`/${service}/`)) {
      return `unknown method ${path.slice(slash + 1)} for service ${service}`;
    }
  }
  return `unknown service ${service}`;
}
