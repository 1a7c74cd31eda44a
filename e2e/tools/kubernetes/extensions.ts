// CRDs and webhooks like those that an operator's test suite installs.
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { issueCertificates } from '@corral/kit';

type Crd = { readonly metadata: { readonly name: string }; readonly spec: object };
type WebhookRequest = { uid: string; desiredAPIVersion: string; objects: object[] };

const schema = {
  openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
};
const v1Version = { name: 'v1', served: true, storage: true, schema };

export function makeCrd(kind: string, group = 'shop.test'): Crd {
  const plural = `${kind.toLowerCase()}s`;
  return {
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: 'Cluster', names: { kind, plural }, versions: [v1Version] },
  };
}

/**
 * The webhook adds `note` to every object that it converts. The returned CRD has versions v1 and
 * v2, and uses the webhook.
 */
export async function startConversionWebhook(
  kind: string,
  note: string,
): Promise<AsyncDisposable & { crd: Crd }> {
  const { clientConfig, ...server } = await startWebhookServer(
    ({ objects, desiredAPIVersion: apiVersion }) => ({
      result: { status: 'Success' },
      convertedObjects: objects.map((object) => ({ ...object, apiVersion, note })),
    }),
  );
  const { metadata, spec } = makeCrd(kind);
  const versions = [v1Version, { ...v1Version, name: 'v2', storage: false }];
  const conversion = {
    strategy: 'Webhook',
    webhook: { clientConfig, conversionReviewVersions: ['v1'] },
  };
  return { ...server, crd: { metadata, spec: { ...spec, versions, conversion } } };
}

export async function startDenyingWebhook(): Promise<AsyncDisposable & { configuration: object }> {
  const { clientConfig, ...server } = await startWebhookServer(() => ({ allowed: false }));
  const webhook = {
    name: 'deny.shop.test',
    clientConfig,
    rules: [
      { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] },
    ],
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
  };
  return { ...server, configuration: { metadata: { name: 'deny' }, webhooks: [webhook] } };
}

async function startWebhookServer(
  respond: (review: WebhookRequest) => object,
): Promise<AsyncDisposable & { clientConfig: object }> {
  const { authority, server } = issueCertificates({
    authorityName: 'webhook',
    hosts: ['127.0.0.1'],
    now: Date.now(),
  });
  const listener = createServer(server, (httpRequest, response) => {
    void json(httpRequest).then(
      (body) => {
        const { request, ...rest } = body as { request: WebhookRequest };
        response.setHeader('content-type', 'application/json');
        response.end(
          JSON.stringify({ ...rest, response: { uid: request.uid, ...respond(request) } }),
        );
      },
      () => response.destroy(),
    );
  });
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  return {
    clientConfig: { url, caBundle: btoa(authority) },
    [Symbol.asyncDispose]: () => {
      listener.close().closeAllConnections();
      return Promise.resolve();
    },
  };
}
