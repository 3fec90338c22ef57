// Releases in an API that keeps objects, by each version of Helm.
import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../harness/process.mjs';
import { withCluster } from './api_server.mjs';
import { folder, helm } from './chart.mjs';

/** Both versions of Helm, by their names. */
export const helms = {
  'Helm 3': helm,
  'Helm 4': execFileSync(join(root, 'scripts/tools/find-helm'), ['4'], { encoding: 'utf8' }).trim(),
};

/** The release `my` in the namespace `ns` of a cluster. */
class Release {
  #helm;
  #url;

  constructor(program, url) {
    this.#helm = program;
    this.#url = url;
  }

  /** Runs Helm, and returns what it says; throws where it fails. */
  helm(command, args, input) {
    const there = ['--namespace', 'ns', '--kube-apiserver', this.#url];
    if (!['rollback', 'uninstall'].includes(command)) there.push('--disable-openapi-validation');
    // Nobody's own cluster is reached by a test.
    const env = { ...process.env, KUBECONFIG: '/dev/null' };
    const ran = spawnSync(this.#helm, [command, 'my', ...args, ...there], { encoding: 'utf8', env, input });
    if (ran.status !== 0) throw new Error(ran.stderr);
    return ran.stdout;
  }

  install(values = {}, chart = folder) {
    return this.helm('install', [chart, '--values', '-'], JSON.stringify(values));
  }

  upgrade(values = {}, ...more) {
    return this.helm('upgrade', [folder, ...more, '--values', '-'], JSON.stringify(values));
  }

  rollback(revision) {
    return this.helm('rollback', [String(revision)]);
  }

  async #object(path, name = 'my-sse-cluster') {
    const answer = await fetch(`${this.#url}/${path}/${name}`);
    return answer.ok ? answer.json() : undefined;
  }

  async set(name) {
    return this.#object('apis/apps/v1/namespaces/ns/statefulsets', name);
  }

  async autoscaler() {
    return (await this.#object('apis/autoscaling/v2/namespaces/ns/horizontalpodautoscalers'))?.spec;
  }

  async claim() {
    return this.#object('api/v1/namespaces/ns/persistentvolumeclaims', 'my-sse-cluster-events');
  }

  async pods() {
    return (await this.set()).spec.replicas;
  }

  /** As `kubectl scale` does it, or an autoscaler, the `manager` kube-controller-manager. */
  async scale(replicas, manager = 'kubectl') {
    const path = `/apis/apps/v1/namespaces/ns/statefulsets/my-sse-cluster/scale?fieldManager=${manager}`;
    const body = JSON.stringify({ apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas } });
    await fetch(`${this.#url}${path}`, { method: 'PUT', body });
  }
}

/** Runs `use` with a release that is not installed yet. */
export const withRelease = (program, use) => withCluster([], (_, url) => use(new Release(program, url)));
