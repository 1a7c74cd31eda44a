// What `corral run` and `corral try` tell about a suite that sends no request to any API server of Corral's.
import type { Remedy } from '@corral/kit';

/** `said` follows a sentence that says that no request came. An error shows three remedies at most. */
export const bypass: { readonly said: string; readonly remedies: readonly Remedy[] } = {
  said: 'The tests use another API server or a fake client, or did not run. Corral only intercepts the server in KUBECONFIG and the servers that envtest starts from KUBEBUILDER_ASSETS.',
  remedies: [
    'use envtest without DownloadBinaryAssets and ControlPlane.APIServer.Path; BinaryAssetsDirectory can stay',
    'use the server in KUBECONFIG instead of kube-api-test, kind, k3s or a kubeconfig that a script sets',
    'run Gradle with --rerun after the test task, or it skips tests that are up to date',
  ],
};
