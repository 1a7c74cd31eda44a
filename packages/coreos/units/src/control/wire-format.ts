// The wire format of calls between a node's programs and its unit manager. A request is {"call",
// "words"}, where "words" holds the arguments. Each response line is {"value"} or {"error"}. The
// format must not change, because a running node, or the programs installed on it, may be of
// another version.
import type { ResponseLine, Call, CallCodec } from '@corral/kit';

/** The parameter names for each call's positional arguments (`words`), in order. */
const paramNamesByCall = new Map<string, readonly string[]>([
  ['command', ['command', 'unit']],
  ['load', ['unit', 'text']],
  ['read-log', ['unit', 'from']],
]);
const defaultParamNames = ['unit', 'lasting'];
/** The only call that streams multiple responses. */
export const watchMethod = 'watch';

type WireRequest = { readonly call: string; readonly words: readonly unknown[] };
type WireResponse = {
  readonly value?: unknown;
  readonly error?: { readonly code: string; readonly message: string };
};

/**
 * Creates the codec for the control socket. A client passes the `method` that it calls, which
 * determines how responses are decoded.
 */
export function createCallCodec(method?: string): CallCodec {
  return {
    writeCall({ method: call, params }): WireRequest {
      if (Array.isArray(params['units'])) return { call, words: params['units'] };
      const words = (paramNamesByCall.get(call) ?? defaultParamNames).map((name) => params[name]);
      return { call, words: words.filter((arg) => arg !== undefined) };
    },
    readCall(json): Call | undefined {
      const { call, words } = json as Partial<WireRequest>;
      if (typeof call !== 'string' || !Array.isArray(words)) return undefined;
      if (call === 'states')
        return { method: call, params: words.length > 0 ? { units: words } : {} };
      const paramNames = paramNamesByCall.get(call) ?? defaultParamNames;
      return {
        method: call,
        params: Object.fromEntries(paramNames.map((name, i) => [name, words[i]])),
      };
    },
    writeLine(line): WireResponse {
      if (line.kind === 'event') return { value: line.event };
      if (line.kind === 'result') return { value: line.result ?? undefined };
      return { error: { code: line.code, message: line.message } };
    },
    readLine(json): ResponseLine {
      const { value, error } = json as WireResponse;
      if (error !== undefined) return { kind: 'error', ...error, remedies: [], details: {} };
      if (method === watchMethod) return { kind: 'event', event: value };
      return { kind: 'result', result: value };
    },
  };
}
