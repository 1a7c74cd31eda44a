// The standard gRPC server metrics for v3 calls. Calls through the JSON gateway are counted too.
import { rpcs } from '@corral/v3-protocol';
import type { CallObserver, Metadata } from '@corral/grpc';
import { grpcStatus } from '@corral/grpc';
import { Counter, DurationHistogram, renderMetricFamily } from '@corral/kit';
import type { Clock } from '@corral/kit';

/** gRPC's names for its status codes. */
const codeNames: Readonly<Record<number, string>> = {
  [grpcStatus.ok]: 'OK',
  [grpcStatus.cancelled]: 'Canceled',
  [grpcStatus.unknown]: 'Unknown',
  [grpcStatus.invalidArgument]: 'InvalidArgument',
  [grpcStatus.deadlineExceeded]: 'DeadlineExceeded',
  [grpcStatus.notFound]: 'NotFound',
  [grpcStatus.alreadyExists]: 'AlreadyExists',
  [grpcStatus.permissionDenied]: 'PermissionDenied',
  [grpcStatus.resourceExhausted]: 'ResourceExhausted',
  [grpcStatus.failedPrecondition]: 'FailedPrecondition',
  [grpcStatus.aborted]: 'Aborted',
  [grpcStatus.outOfRange]: 'OutOfRange',
  [grpcStatus.unimplemented]: 'Unimplemented',
  [grpcStatus.internal]: 'Internal',
  [grpcStatus.unavailable]: 'Unavailable',
  [grpcStatus.dataLoss]: 'DataLoss',
  [grpcStatus.unauthenticated]: 'Unauthenticated',
};
const typeNames = { none: 'unary', server: 'server_stream', both: 'bidi_stream' } as const;
/** Prometheus's default histogram buckets, in seconds. */
const bucketBounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

type RequestCounts = { unary: number; stream: number };
/** The label for clients that send no API version. */
const unknownVersion = 'unknown';
/**
 * Maximum number of distinct API version labels, because clients can send any string. Additional
 * versions are counted as unknown.
 */
const versionsMax = 100;

const streamingByPath: ReadonlyMap<string, keyof typeof typeNames> = new Map(
  Object.values(rpcs).map(({ path, streams }) => [path, streams]),
);

export class CallMetrics {
  readonly #started = new Counter('grpc_server_started_total');
  readonly #handled = new Counter('grpc_server_handled_total');
  readonly #messagesReceived = new Counter('grpc_server_msg_received_total');
  readonly #messagesSent = new Counter('grpc_server_msg_sent_total');
  readonly #bytesReceived = new Counter('etcd_network_client_grpc_received_bytes_total').fromZero();
  readonly #bytesSent = new Counter('etcd_network_client_grpc_sent_bytes_total').fromZero();
  /** Request counts by the client-api-version metadata, which etcd's own clients send. */
  readonly #requestsByVersion = new Map<string, RequestCounts>([
    [unknownVersion, { unary: 0, stream: 0 }],
  ]);
  readonly #durations = new DurationHistogram(bucketBounds, 'grpc_server_handling_seconds');
  /** The clock for measuring call durations, or undefined if they are not recorded. */
  readonly #clock: Clock | undefined;
  readonly #observers = new Map<string, CallObserver>();
  readonly #labels = new Map<string, string>();

  constructor(clock: Clock | undefined) {
    this.#clock = clock;
  }

  get activeCount(): number {
    return this.#started.sum - this.#handled.sum;
  }

  /** JSON calls pass no `metadata`, so their version is unknown. */
  readonly observe = (path: string, metadata?: Pick<Metadata, 'get'>): CallObserver => {
    const labels = this.#getLabels(path);
    const requests = this.#getRequestCounts(metadata?.get('client-api-version') ?? unknownVersion);
    if ((streamingByPath.get(path) ?? 'none') === 'none') requests.unary += 1;
    else requests.stream += 1;
    this.#started.add(labels);
    const clock = this.#clock;
    if (clock !== undefined) {
      const startedAt = clock.now();
      return this.#createObserver(labels, () =>
        this.#durations.add(clock.now() - startedAt, labels),
      );
    }
    // Share one observer among all calls of a method, because no per-call durations are being measured.
    let observer = this.#observers.get(path);
    if (observer === undefined) {
      observer = this.#createObserver(labels);
      this.#observers.set(path, observer);
    }
    return observer;
  };

  render(): string[] {
    return [
      this.#started,
      this.#handled,
      this.#messagesReceived,
      this.#messagesSent,
      this.#bytesReceived,
      this.#bytesSent,
      ...(this.#clock === undefined ? [] : [this.#durations]),
    ]
      .flatMap((metric) => metric.render())
      .concat(this.#renderRequests());
  }

  #createObserver(labels: string, onEnded?: () => void): CallObserver {
    const labelsByCode = new Map<number, string>();
    const labelsForCode = (code: number): string => {
      const codeLabels =
        labelsByCode.get(code) ?? `grpc_code="${codeNames[code] ?? 'Unknown'}",${labels}`;
      labelsByCode.set(code, codeLabels);
      return codeLabels;
    };
    return {
      received: (bytes) => {
        this.#messagesReceived.add(labels);
        this.#bytesReceived.add('', bytes);
      },
      sent: (bytes) => {
        this.#messagesSent.add(labels);
        this.#bytesSent.add('', bytes);
      },
      ended: (code) => {
        this.#handled.add(labelsForCode(code));
        onEnded?.();
      },
    };
  }

  #getRequestCounts(version: string): RequestCounts {
    let requests = this.#requestsByVersion.get(version);
    if (requests !== undefined) return requests;
    // The recursion ends, because the entry for `unknownVersion` always exists.
    if (this.#requestsByVersion.size >= versionsMax) return this.#getRequestCounts(unknownVersion);
    requests = { unary: 0, stream: 0 };
    this.#requestsByVersion.set(version, requests);
    return requests;
  }

  #renderRequests(): string[] {
    const samples = [...this.#requestsByVersion].flatMap(([version, { unary, stream }]) =>
      Object.entries({ unary, stream }).flatMap(([type, count]) => {
        const labels = `client_api_version="${escapeLabelValue(version)}",type="${type}"`;
        return count === 0 ? [] : [[labels, count] as const];
      }),
    );
    return renderMetricFamily('etcd_server_client_requests_total', 'counter', samples);
  }

  #getLabels(path: string): string {
    let labels = this.#labels.get(path);
    if (labels === undefined) {
      const [, service = '', method = ''] = path.split('/');
      const type = typeNames[streamingByPath.get(path) ?? 'none'];
      labels = `grpc_method="${method}",grpc_service="${service}",grpc_type="${type}"`;
      this.#labels.set(path, labels);
    }
    return labels;
  }
}

function escapeLabelValue(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}
