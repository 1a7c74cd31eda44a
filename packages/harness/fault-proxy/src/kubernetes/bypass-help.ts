// The explanation that `corral run` and `corral try` print if a test suite sends no request to any
// of Corral's API servers.
import type { Remedy } from '@corral/kit';

/**
 * The help for tests that bypass the proxy. `said` is the explanation, which is printed after the statement
 * that no request arrived. List at most three `remedies`, because an error shows only three.
 */
export const bypassHelp: { readonly said: string; readonly remedies: readonly Remedy[] } = {
  said: 'The tests use another API server or a fake client, or did not run. Corral only intercepts the server in KUBECONFIG and the servers that envtest starts from KUBEBUILDER_ASSETS.',
  remedies: [
    'use envtest without DownloadBinaryAssets and ControlPlane.APIServer.Path; BinaryAssetsDirectory can stay',
    'use the server in KUBECONFIG instead of kube-api-test, kind, k3s or a kubeconfig that a script sets',
    'run Gradle with --rerun after the test task, or it skips tests that are up to date',
  ],
};
