-- The tables and rows of history format 1, from pg_dump. They are the rows of sqlite.db.

CREATE FUNCTION public.echomq_json(text) RETURNS jsonb
    LANGUAGE plpgsql IMMUTABLE STRICT
    AS $_$
      BEGIN RETURN replace(replace($1, E'\\\\', E'\\u005c'), E'\\u0000', E'\\ufffd')::jsonb;
      EXCEPTION WHEN data_exception OR program_limit_exceeded THEN RETURN NULL; END $_$;

CREATE TABLE public.echomq_history (
    queue text NOT NULL,
    id text NOT NULL,
    sequence bigint NOT NULL,
    finished_at bigint NOT NULL,
    ending text,
    format smallint,
    bytes bigint,
    name text,
    job_id text,
    lane text,
    scheduler_id text,
    parent_id text,
    tags text,
    created_at bigint,
    started_at bigint,
    attempts bigint,
    error text,
    data text,
    result text,
    record text
);

CREATE VIEW public.echomq_endings AS
 SELECT echomq_history.queue,
    echomq_history.id,
    echomq_history.sequence,
    echomq_history.ending,
    echomq_history.name,
    echomq_history.job_id,
    echomq_history.lane,
    echomq_history.scheduler_id,
    echomq_history.parent_id,
    public.echomq_json(echomq_history.tags) AS tags,
    to_timestamp((((echomq_history.created_at)::numeric / 1000.0))::double precision) AS created_at,
    to_timestamp((((echomq_history.started_at)::numeric / 1000.0))::double precision) AS started_at,
    to_timestamp((((echomq_history.finished_at)::numeric / 1000.0))::double precision) AS finished_at,
    (echomq_history.finished_at - echomq_history.started_at) AS duration_ms,
    echomq_history.attempts,
    echomq_history.error,
    public.echomq_json(echomq_history.data) AS data,
    public.echomq_json(echomq_history.result) AS result
   FROM public.echomq_history
  WHERE (echomq_history.ending <> 'erased'::text);

CREATE TABLE public.echomq_history_queues (
    queue text NOT NULL,
    link text NOT NULL,
    format smallint NOT NULL,
    saved bigint NOT NULL,
    lead_ms bigint NOT NULL
);

CREATE TABLE public.echomq_history_tags (
    tag text NOT NULL,
    queue text NOT NULL,
    sequence bigint NOT NULL,
    id text NOT NULL
);

CREATE VIEW public.echomq_steps AS
 SELECT steps.queue,
    steps.id,
    steps.sequence,
    steps.job_id,
    steps.job_name,
    substr(steps.field, GREATEST(3, (strpos(steps.field, '}'::text) + 1))) AS name,
    (steps.header #>> '{kind}'::text[]) AS kind,
        CASE
            WHEN ((steps.header #>> '{lost}'::text[]) IS NULL) THEN (steps.header #>> '{state}'::text[])
            ELSE 'cancelled'::text
        END AS state,
    ((steps.header #>> '{index}'::text[]))::bigint AS "position",
    to_timestamp((((((steps.header #>> '{startedAt}'::text[]))::bigint)::numeric / 1000.0))::double precision) AS started_at,
    to_timestamp((((((steps.header #>> '{finishedAt}'::text[]))::bigint)::numeric / 1000.0))::double precision) AS finished_at,
    (((steps.header #>> '{finishedAt}'::text[]))::bigint - ((steps.header #>> '{startedAt}'::text[]))::bigint) AS duration_ms,
    (COALESCE(((steps.header #>> '{failed}'::text[]))::bigint, (0)::bigint) +
        CASE
            WHEN (((steps.header #>> '{state}'::text[]) = ANY (ARRAY['completed'::text, 'timed_out'::text])) AND ((steps.header #>> '{byOperator}'::text[]) IS NULL)) THEN 1
            ELSE 0
        END) AS attempts,
    (steps.header #>> '{failures,-1,error,message}'::text[]) AS error,
    (steps.header #>> '{child,id}'::text[]) AS child_id,
    steps.result
   FROM ( SELECT fields.queue,
            fields.id,
            fields.sequence,
            fields.job_id,
            fields.job_name,
            fields.field,
            public.echomq_json(substr(fields.value, 1, strpos((fields.value || '
'::text), '
'::text))) AS header,
            public.echomq_json(substr(fields.value, (strpos((fields.value || '
'::text), '
'::text) + 1))) AS result
           FROM ( SELECT h.queue,
                    h.id,
                    h.sequence,
                    h.job_id,
                    h.name AS job_name,
                    (t.value #>> '{0}'::text[]) AS field,
                    COALESCE((t.value #>> '{1,text}'::text[]), (t.value #>> '{1}'::text[])) AS value
                   FROM public.echomq_history h,
                    LATERAL jsonb_array_elements(((h.record)::jsonb #> '{steps,items}'::text[])) t(value)) fields
          WHERE (substr(fields.field, 1, 2) = ANY (ARRAY['s:'::text, 'i:'::text]))) steps;

INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkpFh2BM', 1799466110876000, 1799466110876, 'dead', 1, 2264, 'order', 'invoice-123', 'acme', NULL, NULL, '["user:7"]', 1799466110745, 1799466110761, 1, 'EchoMQError: Step "ship é" failed: SECRET: no carrier', '{"invoice":123,"note":"é\u0000"}', NULL, '{"job":{"type":"hash","items":[["state","dead"],["attempts","1"],["name","order"],["opts","{\"jobId\":\"invoice-123\",\"versioned\":1}"],["group","acme"],["dedup",""],["alias","%id:invoice-123"],["tags",{"text":"","base64":"dXNlcjo3AA=="}],["started_at","1799466110761"],["steps","started"],["suspended","1"],["clean_up","done"],["log:0","1799466110814 1 10"],["log_next","1"],["last_error","EchoMQError: Step \"ship é\" failed: SECRET: no carrier\n    code: \"step_failed\"\ncaused by UnrecoverableError: SECRET: no carrier"],["finished_at","1799466110876"],["death_cause","failed 1799466110876"],["worker","host:1:boot:47bazz"],["history:0","{\"attempt\":1,\"startedAt\":1799466110761,\"finishedAt\":1799466110876,\"worker\":\"host:1:boot:47bazz\",\"error\":\"EchoMQError: Step \\\"ship é\\\" failed: SECRET: no carrier\\n    code: \\\"step_failed\\\"\\ncaused by UnrecoverableError: SECRET: no carrier\"}"],["history_next","1"]]},"logs":{"type":"list","items":["SECRET log"]},"dependencies":{"type":"string","items":["0"]},"steps":{"type":"hash","items":[["writes","12"],["w:version","1"],["w:workflow","1"],["w:index","12"],["s:charge","{\"kind\":\"run\",\"state\":\"completed\",\"index\":0,\"after\":0,\"startedAt\":1799466110805,\"order\":1,\"finishedAt\":1799466110821,\"undo\":true}\n{\"receipt\":{\"invoice\":123,\"note\":\"é\\u0000\"}}"],["s:pause","{\"kind\":\"sleep\",\"state\":\"completed\",\"index\":1,\"after\":1,\"startedAt\":1799466110826,\"order\":2,\"finishedAt\":1799466110833,\"dueAt\":1799466110827}"],["s:ship é","{\"kind\":\"run\",\"state\":\"failed\",\"index\":2,\"after\":2,\"startedAt\":1799466110838,\"order\":3,\"finishedAt\":1799466110847,\"failed\":1,\"failures\":[{\"startedAt\":1799466110838,\"finishedAt\":1799466110839,\"error\":{\"name\":\"UnrecoverableError\",\"message\":\"SECRET: no carrier\"}}]}"],["escaped","ship é"],["w:first","1"],["dying","EchoMQError: Step \"ship é\" failed: SECRET: no carrier\n    code: \"step_failed\"\ncaused by UnrecoverableError: SECRET: no carrier"],["w:dying","error 127"],["i:{undo}charge","{\"kind\":\"undo\",\"state\":\"completed\",\"index\":3,\"after\":3,\"startedAt\":1799466110863,\"order\":4,\"finishedAt\":1799466110871}"],["w:rejected","over"]]}}');
INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkpFh2BM', 1799466111088000, 1799466111088, 'dead', 1, 2840, 'order', 'invoice-123', 'acme', NULL, NULL, '["user:7"]', 1799466110745, 1799466111060, 3, 'EchoMQError: Step "ship é" failed: SECRET: no carrier', '{"invoice":123,"note":"é\u0000"}', NULL, '{"job":{"type":"hash","items":[["state","dead"],["attempts","3"],["name","order"],["opts","{\"jobId\":\"invoice-123\",\"versioned\":1}"],["group","acme"],["dedup",""],["alias","%id:invoice-123"],["tags",{"text":"","base64":"dXNlcjo3AA=="}],["steps","2"],["suspended","1"],["log:0","1799466110814 1 10"],["log_next","2"],["worker","host:1:boot:47bazz"],["history:0","{\"attempt\":1,\"startedAt\":1799466110761,\"finishedAt\":1799466110876,\"worker\":\"host:1:boot:47bazz\",\"error\":\"EchoMQError: Step \\\"ship é\\\" failed: SECRET: no carrier\\n    code: \\\"step_failed\\\"\\ncaused by UnrecoverableError: SECRET: no carrier\"}"],["history_next","2"],["deferred","2"],["ready_at","1799466111060"],["retried_after","1"],["started_at","1799466111060"],["clean_up","done"],["log:1","1799466111050 2 10"],["last_error","EchoMQError: Step \"ship é\" failed: SECRET: no carrier\n    code: \"step_failed\"\ncaused by UnrecoverableError: SECRET: no carrier"],["finished_at","1799466111088"],["death_cause","failed 1799466111088"],["history:1","{\"attempt\":3,\"startedAt\":1799466111060,\"finishedAt\":1799466111088,\"worker\":\"host:1:boot:47bazz\",\"error\":\"EchoMQError: Step \\\"ship é\\\" failed: SECRET: no carrier\\n    code: \\\"step_failed\\\"\\ncaused by UnrecoverableError: SECRET: no carrier\"}"]]},"logs":{"type":"list","items":["SECRET log","SECRET log"]},"dependencies":{"type":"string","items":["0"]},"steps":{"type":"hash","items":[["writes","24"],["w:version","1"],["w:workflow","1"],["w:index","24"],["w:e:ship é","1"],["w:e:pause","1"],["w:e:charge","1"],["w:e:{undo}charge","1"],["w:base","0"],["epoch","1"],["w:retried","1799466111032"],["s:charge","{\"kind\":\"run\",\"state\":\"completed\",\"index\":0,\"after\":0,\"startedAt\":1799466111035,\"epoch\":1,\"order\":1,\"finishedAt\":1799466111041,\"undo\":true}\n{\"receipt\":{\"invoice\":123,\"note\":\"é\\u0000\"}}"],["s:pause","{\"kind\":\"sleep\",\"state\":\"completed\",\"index\":1,\"after\":1,\"startedAt\":1799466111042,\"epoch\":1,\"dueAt\":1799466111058,\"order\":2,\"finishedAt\":1799466111061}"],["s:ship é","{\"kind\":\"run\",\"state\":\"failed\",\"index\":2,\"after\":2,\"startedAt\":1799466111064,\"epoch\":1,\"order\":3,\"finishedAt\":1799466111065,\"failed\":1,\"failures\":[{\"startedAt\":1799466111064,\"finishedAt\":1799466111064,\"error\":{\"name\":\"UnrecoverableError\",\"message\":\"SECRET: no carrier\"}}]}"],["escaped","ship é"],["w:first","1"],["dying","EchoMQError: Step \"ship é\" failed: SECRET: no carrier\n    code: \"step_failed\"\ncaused by UnrecoverableError: SECRET: no carrier"],["w:dying","error 127"],["i:{undo}charge","{\"kind\":\"undo\",\"state\":\"completed\",\"index\":3,\"after\":3,\"startedAt\":1799466111072,\"epoch\":1,\"order\":4,\"finishedAt\":1799466111073}"],["w:rejected","over"]]}}');
INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkqskEUK', 1799466111109000, 1799466111109, 'completed', 1, 260, 'run', 'done', NULL, NULL, NULL, NULL, 1799466111101, 1799466111104, 1, NULL, '"paid"', '"paid"', '{"job":{"type":"hash","items":[["state","completed"],["attempts","1"],["name","run"],["opts","{\"jobId\":\"done\"}"],["dedup",""],["alias","%id:done"],["started_at","1799466111104"],["worker","host:1:boot:47bazz"],["finished_at","1799466111109"]]}}');
INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkqwicJE', 1799466111123000, 1799466111123, 'dead', 1, 551, 'bad', 'declined', NULL, NULL, NULL, NULL, 1799466111115, 1799466111116, 1, 'UnrecoverableError: SECRET: card declined', '{}', NULL, '{"job":{"type":"hash","items":[["state","dead"],["attempts","1"],["name","bad"],["opts","{\"jobId\":\"declined\"}"],["dedup",""],["alias","%id:declined"],["started_at","1799466111116"],["last_error","UnrecoverableError: SECRET: card declined"],["finished_at","1799466111123"],["death_cause","failed 1799466111123"],["worker","host:1:boot:47bazz"],["history:0","{\"attempt\":1,\"startedAt\":1799466111116,\"finishedAt\":1799466111123,\"worker\":\"host:1:boot:47bazz\",\"error\":\"UnrecoverableError: SECRET: card declined\"}"],["history_next","1"]]}}');
INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkqzqCjw', 1799466111131000, 1799466111131, 'erased', 1, 0, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkr2OauW', 1799466111146000, 1799466111146, 'cancelled', 1, 277, 'run', 'withdrawn', NULL, NULL, NULL, NULL, 1799466111135, NULL, 0, 'no reason was given', '1', NULL, '{"job":{"type":"hash","items":[["state","dead"],["attempts","0"],["name","run"],["opts","{\"delay\":3600000,\"jobId\":\"withdrawn\"}"],["dedup",""],["alias","%id:withdrawn"],["cancel",""],["finished_at","1799466111146"],["last_error","no reason was given"],["withdrawn",""]]}}');
INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkr7Dm7c', 1799466111154000, 1799466111154, 'removed', 1, 230, 'run', 'removed', NULL, NULL, NULL, NULL, 1799466111152, NULL, 0, 'removed', '1', NULL, '{"job":{"type":"hash","items":[["state","dead"],["attempts","0"],["name","run"],["opts","{\"delay\":3600000,\"jobId\":\"removed\"}"],["dedup",""],["alias","%id:removed"],["finished_at","1799466111154"],["last_error","removed"]]}}');
INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkr9SolG', 1799466111185000, 1799466111185, 'completed', 1, 245, 'run', NULL, NULL, 'nightly', NULL, NULL, 1799466111160, 1799466111180, 1, NULL, '{}', '{}', '{"job":{"type":"hash","items":[["state","completed"],["attempts","1"],["name","run"],["opts","{\"repeat\":\"nightly\",\"slot\":1799466111160}"],["started_at","1799466111180"],["worker","host:1:boot:47bazz"],["finished_at","1799466111185"]]}}');
INSERT INTO public.echomq_history VALUES ('billing', 'JOB0TYbkswRgDg', 1799466111603000, 1799466111603, 'dead', 1, 2721, 'order', 'sealed', NULL, NULL, NULL, NULL, 1799466111551, 1799466111552, 1, '[echomq-encrypted:DXmyVM_RGhEdygV1vvJqykO8z9Xpd9GnIKS7M1zt0TjTYkR3ftqkJ6F_cW5kyHJ_WQ5-RiiGrrxJvmoT4exzPbnzd_hI0STD95vICXVFJiiEDMtn9iiBj-KuvW69dSI22ol9WZLgxKk7HNH0wpS6QQWXz1dqYUgOv63FNwmA14Rr4Q7OvZN50YL6-bcLSn-RpIz4wvm6jDh7iNE:k1:rejection]', NULL, NULL, '{"job":{"type":"hash","items":[["state","dead"],["attempts","1"],["payload",{"text":"","base64":"/2VtcQ9hZXMtZ2NtOmsxIGpzb276Fhf50Lb7Jzn/eDKj2p454Af6iEtOliPTUCxnCZOnZHeuAa/PUPA="}],["name","order"],["opts","{\"jobId\":\"sealed\",\"versioned\":1}"],["dedup",""],["alias","%id:sealed"],["started_at","1799466111552"],["steps","started"],["suspended","1"],["clean_up","done"],["log:0","1799466111569 1 73"],["log_next","1"],["last_error","[echomq-encrypted:DXmyVM_RGhEdygV1vvJqykO8z9Xpd9GnIKS7M1zt0TjTYkR3ftqkJ6F_cW5kyHJ_WQ5-RiiGrrxJvmoT4exzPbnzd_hI0STD95vICXVFJiiEDMtn9iiBj-KuvW69dSI22ol9WZLgxKk7HNH0wpS6QQWXz1dqYUgOv63FNwmA14Rr4Q7OvZN50YL6-bcLSn-RpIz4wvm6jDh7iNE:k1:rejection]"],["finished_at","1799466111603"],["death_cause","failed 1799466111603"],["worker","host:1:boot:3xu584"],["history:0","{\"attempt\":1,\"startedAt\":1799466111552,\"finishedAt\":1799466111603,\"worker\":\"host:1:boot:3xu584\",\"error\":\"[echomq-encrypted:DXmyVM_RGhEdyg\",\"bytes\":239}"],["history_next","1"]]},"logs":{"type":"list","items":["[echomq-encrypted:gi_s_MIC729ZxPE-M48yeGJGHzRPKthtafmRSy0XItqf7J3yKzc:k1]"]},"dependencies":{"type":"string","items":["0"]},"steps":{"type":"hash","items":[["writes","12"],["w:version","1"],["w:workflow","1"],["w:index","12"],["s:charge",{"text":"{\"kind\":\"run\",\"state\":\"completed\",\"index\":0,\"after\":0,\"startedAt\":1799466111567,\"order\":1,\"finishedAt\":1799466111571,\"undo\":true}\n","base64":"/2VtcQ9hZXMtZ2NtOmsxIGpzb24D1aj2pc1KXDp5KZJxeHlu8OPNFb+sXP3g1kBs8h7ofMORqCjOaYMMednUWy4YD7BWp/U="}],["s:pause","{\"kind\":\"sleep\",\"state\":\"completed\",\"index\":1,\"after\":1,\"startedAt\":1799466111571,\"order\":2,\"finishedAt\":1799466111575,\"dueAt\":1799466111572}"],["s:ship é","{\"kind\":\"run\",\"state\":\"failed\",\"index\":2,\"after\":2,\"startedAt\":1799466111576,\"order\":3,\"finishedAt\":1799466111580,\"failed\":1,\"failures\":[{\"startedAt\":1799466111576,\"finishedAt\":1799466111577,\"error\":{\"name\":\"Error\",\"message\":\"(encrypted: reading this needs the queue''s key)\",\"sealed\":\"[echomq-encrypted:qRa36elf8q9dhDEW2_oFaowMWyvgnpyNggRFbUb4fRG8KoxdUa8OTRgyTsTMekdK5mXbLCv48GhCYwzQCdmpcFatagk-7K_UwMjucXFFheaxXUVCk2X7nQ:k1]\"}}]}"],["w:lowest","8000000000000001"],["escaped","ship é"],["w:first","1"],["dying","[echomq-encrypted:DXmyVM_RGhEdygV1vvJqykO8z9Xpd9GnIKS7M1zt0TjTYkR3ftqkJ6F_cW5kyHJ_WQ5-RiiGrrxJvmoT4exzPbnzd_hI0STD95vICXVFJiiEDMtn9iiBj-KuvW69dSI22ol9WZLgxKk7HNH0wpS6QQWXz1dqYUgOv63FNwmA14Rr4Q7OvZN50YL6-bcLSn-RpIz4wvm6jDh7iNE:k1:rejection]"],["w:dying","error 127"],["i:{undo}charge","{\"kind\":\"undo\",\"state\":\"completed\",\"index\":3,\"after\":3,\"startedAt\":1799466111593,\"order\":4,\"finishedAt\":1799466111595}"],["w:rejected","over"]]}}');

INSERT INTO public.echomq_history_queues VALUES ('billing', 'mynvntv8.klzdb0mi85g', 1, 1799466111603000, 0);

INSERT INTO public.echomq_history_tags VALUES ('user:7', 'billing', 1799466110876000, 'JOB0TYbkpFh2BM');
INSERT INTO public.echomq_history_tags VALUES ('user:7', 'billing', 1799466111088000, 'JOB0TYbkpFh2BM');

ALTER TABLE ONLY public.echomq_history
    ADD CONSTRAINT echomq_history_pkey PRIMARY KEY (id, queue, sequence, finished_at);

ALTER TABLE ONLY public.echomq_history_queues
    ADD CONSTRAINT echomq_history_queues_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY public.echomq_history_tags
    ADD CONSTRAINT echomq_history_tags_pkey PRIMARY KEY (tag, queue, sequence, id);

CREATE INDEX echomq_history_by_erased ON public.echomq_history USING btree (queue, sequence) WHERE (ending = 'erased'::text);

CREATE INDEX echomq_history_by_failure ON public.echomq_history USING btree (queue, sequence) WHERE (ending = ANY (ARRAY['dead'::text, 'cancelled'::text, 'expired'::text]));

CREATE INDEX echomq_history_by_job_id ON public.echomq_history USING btree (job_id, queue, sequence) WHERE (job_id IS NOT NULL);

CREATE INDEX echomq_history_by_lane ON public.echomq_history USING btree (lane, queue, sequence) WHERE (lane IS NOT NULL);

CREATE INDEX echomq_history_by_name ON public.echomq_history USING btree (name, queue, sequence) WHERE (name IS NOT NULL);

CREATE INDEX echomq_history_by_scheduler_id ON public.echomq_history USING btree (scheduler_id, queue, sequence) WHERE (scheduler_id IS NOT NULL);

CREATE INDEX echomq_history_by_sequence ON public.echomq_history USING btree (queue, sequence) WHERE (ending <> 'erased'::text);

CREATE INDEX echomq_history_by_time ON public.echomq_history USING btree (to_timestamp((((finished_at)::numeric / 1000.0))::double precision));
