// The dashboard row for credentials and auth plugins. dashboard_panels.mjs describes the format.
import { by, node, quantile, total } from './dashboard_expressions.mjs';

export const access = {
  title: 'Access',
  panels: [
    [
      'API keys',
      'cps',
      'API key checks per second: accepted, forbidden (missing permission), and rejected by reason.',
      [
        [total('sse_token_accepted_total'), 'accepted'],
        [total('sse_token_forbidden_total'), 'forbidden'],
        [by('reason', 'sse_token_refused_total'), 'rejected: {{reason}}'],
      ],
    ],
    [
      'JSON Web Tokens',
      'cps',
      'Token checks per second: accepted, forbidden (missing permission), and rejected by reason.',
      [
        [total('sse_jwt_accepted_total'), 'accepted'],
        [total('sse_jwt_forbidden_total'), 'forbidden'],
        [by('reason', 'sse_jwt_refused_total'), 'rejected: {{reason}}'],
      ],
    ],
    [
      'Webhook',
      'cps',
      'Requests accepted, rejected by reason, temporarily rejected, and allowed without a webhook response.',
      [
        [total('sse_webhook_accepted_total'), 'accepted'],
        [by('reason', 'sse_webhook_refused_total'), 'rejected: {{reason}}'],
        [total('sse_api_undecided_total'), 'temporarily rejected'],
        [total('sse_webhook_let_in_total'), 'allowed on failure'],
      ],
    ],
    [
      'Webhook requests',
      'cps',
      'Requests sent, failed by reason, and avoided by using the cache or sharing an identical request.',
      [
        [total('sse_webhook_questions_total'), 'sent'],
        [by('reason', 'sse_webhook_failures_total'), 'failed: {{reason}}'],
        [total('sse_webhook_cache_hits_total'), 'cached'],
        [total('sse_webhook_shared_total'), 'shared'],
      ],
    ],
    [
      'Webhook latency',
      's',
      '99th percentile of the response time of the endpoint.',
      [[quantile(0.99, 'sse_webhook_question_seconds'), 'p99']],
    ],
    [
      'Keys',
      'short',
      'API keys and JWT keys in use, and JWKS URLs that cannot be fetched.',
      [
        ['sse_token_keys@', `${node} API keys`],
        ['sse_jwt_keys@', `${node} JWT`],
        ['sse_jwt_failing@', `${node} failing URLs`],
      ],
    ],
    [
      'Certificates',
      's',
      'Time until the first certificate expires.',
      [['sse_node_tls_expiry_seconds@ - time()', node]],
    ],
    [
      'Stream credential expiry',
      'cps',
      'Streams that were warned of expiring credentials, renewed them, or were closed on expiry.',
      [
        [total('sse_stream_expiring_total'), 'warned'],
        [total('sse_stream_renewed_total'), 'renewed'],
        ['sum(rate(sse_stream_closed_total{by="expiry",@}[~]))', 'expired'],
      ],
    ],
  ],
};
