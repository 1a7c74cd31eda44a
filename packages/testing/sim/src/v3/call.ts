// Makes a v3 API call as a client would, sending JSON over the simulated network.
import { readJson, writeJson } from '@corral/v3-protocol';
import type { Rpc, Sparse } from '@corral/v3-protocol';
import { roundTrip } from '../clients/round-trip.js';
import type { NoResponse } from '../clients/round-trip.js';
import type { SimContext, Machine } from '../machine/machine.js';
import { request } from '../network/http.js';

type CallResult<Response> =
  | { readonly kind: 'ok'; readonly response: Response }
  /** The server responded with this error message. */
  | { readonly kind: 'refused'; readonly message: string }
  | { readonly kind: NoResponse };

export function callV3<Request extends object, Response extends object>(
  sim: SimContext,
  machine: Machine | undefined,
  rpc: Rpc<Request, Response>,
  message: Sparse<Request>,
): Promise<CallResult<Response>> {
  const url = rpc.gatewayPaths[0] ?? '';
  const body = writeJson(rpc.request, message);
  return new Promise((resolve) => {
    roundTrip<CallResult<Response>>(
      sim,
      machine,
      () => `${url} ${body.slice(0, 100)}`,
      ({ app, process }, respond) => {
        if (app === undefined) return;
        request(
          app,
          process,
          { method: 'POST', url, body },
          {
            onEnd: ({ status }, text) => {
              if (status === 200)
                respond({ kind: 'ok', response: readJson(rpc.response, unwrapResult(text)) });
              else
                respond({
                  kind: 'refused',
                  message: (JSON.parse(text) as { error: string }).error,
                });
            },
          },
        );
      },
      (result) => resolve(typeof result === 'string' ? { kind: result } : result),
    );
  });
}

/** Streaming calls wrap each message in a `result` field. */
function unwrapResult(text: string): string {
  const { result } = JSON.parse(text) as { result?: object };
  return result === undefined ? text : JSON.stringify(result);
}
