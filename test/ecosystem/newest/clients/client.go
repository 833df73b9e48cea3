package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	echomq "github.com/GIT_USER_ID/GIT_REPO_ID"
)

func must[T any](value T, response *http.Response, err error) T {
	if failure, ok := err.(*echomq.GenericOpenAPIError); ok {
		panic(failure.Error() + string(failure.Body()))
	} else if err != nil {
		panic(err)
	}
	return value
}

func main() {
	config := echomq.NewConfiguration()
	config.Servers = echomq.ServerConfigurations{{URL: os.Args[1]}}
	api := echomq.NewAPIClient(config).DefaultAPI
	ctx := context.WithValue(context.Background(), echomq.ContextAccessToken, os.Args[2])
	id := "order/7"

	opts := echomq.NewAddJobRequestOpts()
	opts.SetJobId(echomq.AddJobRequestOptsJobId{String: &id})
	opts.SetDelay(echomq.AddJobRequestOptsDelay{String: echomq.PtrString("1h")})
	body := echomq.NewAddJobRequest("welcome")
	body.SetData(map[string]string{"to": "ada@example.com"})
	body.SetOpts(*opts)
	add := api.AddJob(ctx, "mail").Lane("acme").IdempotencyKey("1").AddJobRequest(*body)
	added, again := must(add.Execute()), must(add.Execute())

	// Neither number fits 32 bits.
	large := echomq.NewAddJobsRequestJobsInnerOpts()
	large.SetJobId(echomq.AddJobRequestOptsJobId{Int64: echomq.PtrInt64(9007199254740991)})
	large.SetDelay(echomq.AddJobRequestOptsDelay{Float64: echomq.PtrFloat64(2592000001)})
	jobs := []echomq.AddJobsRequestJobsInner{{Name: "a"}, {Name: "b", Data: 1}}
	jobs[1].SetOpts(*large)
	bulk := must(api.AddJobs(ctx, "mail").Lane("acme").AddJobsRequest(*echomq.NewAddJobsRequest(jobs)).Execute())
	must(api.ReadJob(ctx, "mail", "9007199254740991").Lane("acme").Execute())

	job := must(api.ReadJob(ctx, "mail", id).Lane("acme").Execute())
	message := echomq.SendMessageRequest{Name: "go", Data: []int{1}}
	sent := must(api.SendMessage(ctx, "mail", id).Lane("acme").SendMessageRequest(message).Execute())
	cancelled := must(api.CancelJob(ctx, "mail", id).Lane("acme").Execute())
	stream, err := api.WatchJob(ctx, "mail", id).Lane("acme").Execute()
	if events, _ := io.ReadAll(must(stream, stream, err).Body); !strings.Contains(string(events), `"gone"`) {
		panic(string(events))
	}
	_, _, err = api.ReadJob(ctx, "mail", id).Lane("acme").Execute()
	problem := err.(*echomq.GenericOpenAPIError).Model().(echomq.InlineObject)

	fmt.Println(added.Outcome, again.Outcome, len(bulk.Jobs), job.State, job.Data.(map[string]any)["to"],
		sent.Outcome, cancelled.Outcome, problem.Status, problem.Code)
}
