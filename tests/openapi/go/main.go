// publisher URL TOKEN CHANNEL: publishes an event and prints its id. go_client.test.mjs generates the package api.
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"

	"publisher/api"
)

func main() {
	url, token, channel := os.Args[1], os.Args[2], os.Args[3]
	authorize := func(_ context.Context, request *http.Request) error {
		request.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
	client, err := api.NewClientWithResponses(url, api.WithRequestEditorFn(authorize))
	if err != nil {
		log.Fatal(err)
	}
	name, key := "paid", "payment-1"
	var data api.EventData = map[string]int{"total": 12}
	answer, err := client.PublishWithResponse(context.Background(), channel,
		&api.PublishParams{IdempotencyKey: &key}, api.Event{Event: &name, Data: &data})
	switch {
	case err != nil:
		log.Fatal(err)
	case answer.JSON200 != nil:
		fmt.Println(answer.JSON200.Id)
	case answer.ApplicationproblemJSON403 != nil:
		log.Fatal("forbidden: ", answer.ApplicationproblemJSON403.Detail)
	default:
		log.Fatalf("%s: %s", answer.Status(), answer.Body)
	}
}
