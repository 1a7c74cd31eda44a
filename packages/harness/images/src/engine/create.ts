// Creates containers and networks. By default, dockerode also puts their options in the request
// URL, where a cloud-config could leak secrets to proxy logs or exceed the length limit.
import type Docker from 'dockerode';

export function createContainer(
  { docker }: { readonly docker: Docker },
  { name, ...body }: Docker.ContainerCreateOptions,
): Promise<Docker.Container> {
  return docker.createContainer(splitQueryAndBody(name === undefined ? {} : { name }, body));
}

export function createNetwork(
  { docker }: { readonly docker: Docker },
  body: Docker.NetworkCreateOptions,
): Promise<Docker.Network> {
  return docker.createNetwork(splitQueryAndBody({}, body));
}

/**
 * Builds options that tell dockerode which fields go in the URL's query and which in the request body.
 * dockerode supports this form, but its type declarations lack it.
 */
function splitQueryAndBody<T extends object>(
  query: Readonly<Record<string, string>>,
  body: Partial<T>,
): T {
  return { _query: query, _body: body } as unknown as T;
}
