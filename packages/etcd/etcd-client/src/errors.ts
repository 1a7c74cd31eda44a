// The client's errors. When a write fails, the error's class and code tell whether the cluster
// rejected it, it was never sent, or its outcome is unknown.
import { CodedError } from '@corral/kit';

/** The cluster responded with a v2 API error (`errorCode` 100 to 5xx). Nothing was changed. */
export class EtcdApiError extends CodedError<'E_ETCD_API'> {
  /** etcd's own code, for instance 100 (key not found). */
  readonly errorCode: number;
  /** The `message` field of etcd's error, for example "Key not found". */
  readonly reason: string;
  /** The `cause` field of etcd's error, which is usually the key. */
  readonly what: string;
  /** The store index when the error occurred. */
  readonly index: number;
  readonly status: number;

  constructor(response: {
    readonly errorCode: number;
    readonly message: string;
    readonly cause: string;
    readonly index: number;
    readonly status: number;
    readonly endpoint: string;
  }) {
    super('E_ETCD_API', `${response.errorCode}: ${response.message} (${response.cause})`, {
      details: { endpoint: response.endpoint },
    });
    this.errorCode = response.errorCode;
    this.reason = response.message;
    this.what = response.cause;
    this.index = response.index;
    this.status = response.status;
  }
}

export type ClientErrorCode =
  /**
   * No endpoint accepted the request. Either nothing was sent, or every server reported that it did
   * not accept it.
   */
  | 'E_NO_ENDPOINT'
  /** The request was sent and no response arrived. A write may or may not have been applied. */
  | 'E_UNKNOWN_OUTCOME'
  /** The response is not a valid etcd response. */
  | 'E_BAD_ANSWER'
  /** The members API rejected the request. The error message contains the status and the reason. */
  | 'E_MEMBER_REFUSED'
  /** The auth API rejected the request. The error message contains the status and the reason. */
  | 'E_AUTH_REFUSED';

export class ClientError extends CodedError<ClientErrorCode> {}

/** etcd's error codes for "Key not found", "Compare failed" and "Key already exists". */
const unmetConditionCodes: ReadonlySet<number> = new Set([100, 101, 105]);

/** Whether a request failed because its precondition did not hold. */
export function isUnmetCondition(error: unknown): error is EtcdApiError {
  return error instanceof EtcdApiError && unmetConditionCodes.has(error.errorCode);
}

export function isEtcdError(error: unknown, errorCode: number): error is EtcdApiError {
  return error instanceof EtcdApiError && error.errorCode === errorCode;
}
