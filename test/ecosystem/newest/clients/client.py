import sys

from echo_client import AuthenticatedClient
from echo_client.api.default import add_job, add_jobs, cancel_job, read_job, send_message, watch_job
from echo_client.models import AddJobBody, AddJobBodyOptsType0, AddJobsBody, AddJobsBodyJobsItem, SendMessageBody

common = {"client": AuthenticatedClient(base_url=sys.argv[1], token=sys.argv[2]), "lane": "acme"}
opts = AddJobBodyOptsType0(job_id="order/7", delay="1h")
body = AddJobBody(name="welcome", data={"to": "ada@example.com"}, opts=opts)

added, again = (add_job.sync("mail", body=body, idempotency_key="1", **common) for _ in range(2))
jobs = [AddJobsBodyJobsItem(name="a"), AddJobsBodyJobsItem(name="b", data=1)]
bulk = add_jobs.sync("mail", body=AddJobsBody(jobs=jobs), **common)
job = read_job.sync("mail", "order/7", **common)
sent = send_message.sync("mail", "order/7", body=SendMessageBody(name="go", data=[1]), **common)
cancelled = cancel_job.sync("mail", "order/7", **common)
assert b'"gone"' in watch_job.sync_detailed("mail", "order/7", **common).content
error = read_job.sync("mail", "order/7", **common)
print(added.outcome, again.outcome, len(bulk.jobs), job.state, job.data["to"], end=" ")
print(sent.outcome, cancelled.outcome, error.status, error.code)
