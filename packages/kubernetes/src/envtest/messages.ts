// What a stand-in asks the Corral that runs the tests, and the answers. Each is one line of JSON.

export type Question = {
  readonly secret: string;
  readonly program: string;
  readonly words: readonly string[];
  readonly cwd: string;
  /** Those of its environment that configure Kubernetes. */
  readonly variables: Readonly<Record<string, string | undefined>>;
};

/** The stand-in listens at `host` and `port`; the real etcd will at `realPort` of 127.0.0.1. */
export type OnDemand = { readonly host: string; readonly port: number; readonly realPort: number };

export type Answer =
  /** The command to start: at once, or when a client needs it. */
  | { readonly words: readonly string[]; readonly onDemand?: OnDemand }
  /** A kept server does the work. The stand-in only waits for its signal. */
  | { readonly isServed: true }
  | { readonly problem: string };
