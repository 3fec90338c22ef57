// Nodes that run the test filter, tests/fixtures/filter_probe. That file lists the words that control it.
import { builtForTests, linkedIn, plugins } from './process.mjs';

/** The environment in which a node finds the probe. */
export const probeEnvironment = {
  PLUGINS_PATH: [...(linkedIn ? [] : [plugins]), builtForTests('test-plugins')].join(','),
};

/**
 * From now on, the nodes of `stage` run the probe, unless their configuration has its own `filter` list.
 * @param {import('./stage.mjs').Stage} stage
 */
export function useProbe(stage) {
  const prepare = stage.prepare.bind(stage);
  stage.prepare = (config = {}, options = {}) =>
    prepare({ filter: ['probe'], ...config }, { ...options, env: { ...probeEnvironment, ...options.env } });
  return stage;
}

/**
 * The probe's description of an event, which it returns as the reason for a rejection.
 * @param {object} fields The fields that differ from those of an anonymous, ordinary event.
 */
export const described = (fields) => ({
  type: 'Event',
  channels: [],
  client: '',
  id: '',
  event: '',
  data: '',
  identity: '',
  input: '',
  may_rewrite: true,
  sets_retry: false,
  ...fields,
});
