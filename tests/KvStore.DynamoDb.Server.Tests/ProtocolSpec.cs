using System.Text;
using KvStore.DynamoDb.Server.Protocol;
using KvStore.DynamoDb.Tables;
using KvStore.Node.Settings;

namespace KvStore.DynamoDb.Server.Tests;

/// <summary>The listener: its settings, its guards, and requests that reach no operation.</summary>
[Collection(nameof(PortNode))]
public sealed class ProtocolSpec(PortNode node)
{
    private const string Section = "kv-store.listeners.dynamodb", Tls = "kv-store.tls { certificate = c, key = k, ca = a }\n";

    [Theory]
    [InlineData("", "0")]
    [InlineData("123456789", "3421780262")]
    [InlineData("The quick brown fox jumps over the lazy dog", "1095738169")]
    public void A_reply_carries_the_checksum_of_IEEE_802_3(string body, string expected)
    {
        var response = new Microsoft.AspNetCore.Http.DefaultHttpContext().Response;
        ReplyWriter.Write(response, 200, Encoding.ASCII.GetBytes(body));
        Assert.Equal(expected, response.Headers["x-amz-crc32"].ToString());
    }

    [Fact]
    public void The_port_is_off_by_default_and_then_needs_no_protection() =>
        Assert.Null(TestListeners.Parse($"{Section} {{ host = 0.0.0.0, port = 8080 }}").DynamoDb);

    [Theory]
    [InlineData("host = 0.0.0.0", "is not loopback, and this port has no TLS")]
    [InlineData("port = 8080", $"{Section}.port: 8080 is also kv-store.listeners.http.port")]
    public void Unsafe_or_invalid_settings_stop_the_start(string own, string expected)
    {
        var refusal = Assert.Throws<SettingsException>(() => TestListeners.Parse($"{Section} {{ enabled = on, {own} }}"));
        Assert.Contains(expected, Assert.Single(refusal.Mistakes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.1", "", true)]
    [InlineData("127.0.0.1", "kv-store.listeners.resp.password = p", false)]
    [InlineData("127.0.0.1", "kv-store.listeners.http.password = p", false)]
    [InlineData("127.0.0.1", "petabridge.cmd.password = p", false)]
    [InlineData("0.0.0.0", Tls, false)]
    [InlineData("0.0.0.0", $"{Tls}kv-store.tls.client-certificates = optional", false)]
    [InlineData("0.0.0.0", $"{Tls}kv-store.tls.client-certificates = required", true)]
    [InlineData("0.0.0.0", "kv-store.listeners.insecure = on", true)]
    [InlineData("0.0.0.0", "kv-store.listeners { insecure = on, http.password = p }", false)]
    public void The_port_admits_clients_without_an_access_key_only_where_the_other_ports_need_no_login(
        string host, string other, bool expected) =>
        Assert.Equal(
            expected, TestListeners.Parse($"{other}\n{Section} {{ enabled = on, host = {host} }}").DynamoDb!.AdmitsAnonymous);

    [Fact]
    public void An_open_port_outside_loopback_is_reported()
    {
        var listeners =
            TestListeners.Parse($"{Tls}kv-store.listeners.insecure = on\n{Section} {{ enabled = on, host = 0.0.0.0 }}");
        Assert.Contains("no authentication", Assert.Single(listeners.Exposed), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Origin", "http://elsewhere.example", "web page of another site")]
    [InlineData("Host", "rebound.example", $"set {Section}.public-address")]
    public async Task A_request_from_another_site_is_refused(string header, string value, string expected)
    {
        var answer = await node.Port.Send("ListTables", "{}", request => request.Headers.Add(header, value));
        Assert.Equal(403, answer.Status);
        Assert.Contains(expected, answer.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_two_ports_do_not_serve_each_other_s_requests()
    {
        Assert.Equal(new Answer(200, "healthy: KvStore"), await Get(node.Port, "/v1/status"));
        Assert.Contains("node_id", (await Get(node.HttpEndpoint, "/v1/status")).Body, StringComparison.Ordinal);
        Assert.NotEqual(200, (await node.HttpEndpoint.Send("ListTables", "{}")).Status);
    }

    [Theory]
    [InlineData("Explode", "{}", "UnknownOperationException: ")]
    [InlineData("ListTables", "", "SerializationException: ")]
    [InlineData("ListTables", "{x", "SerializationException: ")]
    [InlineData("CreateBackup", "{}", "UnknownOperationException: CreateBackup: KvStore does not support "
        + "on-demand backups. Nothing was changed. Use kv backup and kv restore.")]
    public async Task An_unknown_operation_or_a_malformed_body_is_refused(string operation, string body, string expected) =>
        Assert.Equal(expected, await node.Port.Refuse(operation, body));

    [Fact]
    public async Task A_request_needs_a_complete_signature_even_without_access_keys()
    {
        var unsigned = await node.Port.Send("ListTables", "{}", request => request.Headers.Remove("Authorization"));
        Assert.Equal("MissingAuthenticationTokenException: Request is missing Authentication Token", unsigned.Error);
        var undated = await node.Port.Send("ListTables", "{}", request => request.Headers.Remove("X-Amz-Date"));
        Assert.StartsWith(
            "IncompleteSignatureException: Authorization header requires exi", undated.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_form_and_an_oversized_body_are_refused()
    {
        var form = await node.Port.Send(
            "ListTables", "", request => request.Content = new StringContent("{}", Encoding.UTF8, "text/plain"));
        Assert.Equal(404, form.Status);
        var large = await node.Port.Send(
            "ListTables", new string(' ', ApiLimits.RequestBytes + 1), request => request.Headers.ExpectContinue = true);
        Assert.Equal(413, large.Status);
    }

    [Fact]
    public async Task Requests_and_errors_are_in_the_metrics_under_known_names_only()
    {
        await node.Port.Refuse("DescribeTable", "{}");
        await node.Port.Refuse("Invented", "{}");
        var metrics = (await Get(node.HttpEndpoint, "/metrics")).Body;
        Assert.Matches("kv_dynamodb_request_duration_seconds_count{.*operation=\"DescribeTable\"", metrics);
        Assert.Matches("kv_dynamodb_errors_total{.*error=\"UnknownOperationException\",operation=\"unknown\"", metrics);
        Assert.DoesNotContain("Invented", metrics, StringComparison.Ordinal);
    }

    private static Task<Answer> Get(Endpoint port, string path) =>
        port.Send(request =>
        {
            request.Method = HttpMethod.Get;
            request.RequestUri = new Uri(port.Address, path);
        });
}
