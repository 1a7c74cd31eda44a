// The messages between a shim and the Corral process that runs the tests. Each is one line of JSON.

export type ShimRequest = {
  readonly secret: string;
  readonly program: string;
  /** The command-line arguments. */
  readonly words: readonly string[];
  readonly cwd: string;
  /** The shim's KUBEBUILDER_ASSETS, which a Makefile may have changed. */
  readonly assets?: string | undefined;
  /** The shim's environment variables that configure Kubernetes. */
  readonly variables: Readonly<Record<string, string | undefined>>;
};

/**
 * The addresses of an etcd that starts only when a client needs it. The shim listens on `host` and `port`. The
 * real etcd will listen on `realPort` of 127.0.0.1.
 */
export type OnDemandPorts = {
  readonly host: string;
  readonly port: number;
  readonly realPort: number;
};

export type ShimResponse =
  /** The command to start. With `onDemand`, it starts only when a client needs it. */
  | { readonly words: readonly string[]; readonly onDemand?: OnDemandPorts }
  /** A pooled API server handles the requests. The shim starts nothing, and just waits to be stopped. */
  | { readonly isServed: true }
  | { readonly problem: string };
