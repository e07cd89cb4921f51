namespace KvStore.TestSupport.Processes;

/// <summary>Sends requests to the DynamoDB port of a cluster without accounts, which accepts any signature.</summary>
internal static class DynamoDbRequest
{
    /// <summary>Returns the response body of node 1; fails unless the request succeeded.</summary>
    /// <param name="members">The JSON members that follow TableName, each after a comma.</param>
    public static async Task<string> Send(RealCluster cluster, string operation, string members = "", string table = "orders")
    {
        using var http = new HttpClient();
        using var body = new StringContent($"{{\"TableName\":\"{table}\"{members}}}", null, "application/x-amz-json-1.0");
        http.DefaultRequestHeaders.Add("X-Amz-Target", $"DynamoDB_20120810.{operation}");
        http.DefaultRequestHeaders.Add("X-Amz-Date", "20250101T000000Z");
        http.DefaultRequestHeaders.TryAddWithoutValidation(
            "Authorization",
            "AWS4-HMAC-SHA256 Credential=any/20250101/us-east-1/dynamodb/aws4_request, SignedHeaders=host, Signature=0");
        using var response = await http.PostAsync(new Uri(cluster.DynamoDbEndpoint(1)), body);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new IOException($"{operation}: {text}");
    }
}
