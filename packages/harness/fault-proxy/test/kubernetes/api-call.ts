// Builds the calls that tests pass to a `KubernetesRun` in place of real requests.
import type { ApiCall } from '../../src/kubernetes/injection/kubernetes-run.js';
import { parseRequest } from '../../src/kubernetes/requests/api-request.js';

/** `path` is relative to the default namespace. */
export function createApiCall(method: string, path: string): ApiCall {
  return {
    apiRequest: parseRequest(method, `/api/v1/namespaces/default/${path}`)!,
    connection: { url: '', ports: { client: 0, proxy: 0 }, onClientClose: () => undefined },
    token: undefined,
    user: undefined,
    agent: 'go',
    isDirect: false,
    isConditional: false,
    changeObject: () => Promise.resolve(),
  };
}
