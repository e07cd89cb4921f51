using System.Text.Json;

namespace KvStore.Listeners.Tests.Http;

/// <summary>
/// Tests hashes, lists, sets and sorted sets over HTTP. Each line has a request, an arrow, the status, and part of the response.
/// </summary>
public sealed class ObjectEndpointsSpec(HttpNode node) : IClassFixture<HttpNode>
{
    [Fact]
    public Task A_hash_is_read_and_written_by_fields() => InEachBucket("""
        GET hashes/h -> 404
        PUT hashes/h?field=name Anna -> 204
        GET hashes/h -> 200 {"schema":1,"type":"hash","size":1,"expires":null,"items":[{"field":"name","value":"Anna"}],"next":null}
        POST hashes/h {"items":[{"field":{"base64":"/wA="},"value":"odd"},{"field":"","value":{"base64":"/g=="}}]} -> 200 "added":2
        GET hashes?hex=68&field=%FF%00 -> 200 odd
        GET objects/h?limit=1 -> 200 [{"field":"","value":{"base64":"/g=="}}],"next":"n"
        GET objects/h?limit=1&after=n -> 200 [{"field":"name"
        POST hashes/h?field=visits&increment=-3 -> 200 -3
        POST hashes/h?field=name&increment=1 -> 409 Nothing was changed
        DELETE hashes/h?field=name -> 204
        GET hashes/h?field=name -> 404
        """);

    [Fact]
    public Task A_list_is_pushed_popped_and_read_by_index() => InEachBucket("""
        POST lists/l?pop=first -> 404
        POST lists/l {"items":[{"value":"x"},{"value":"b"},{"value":"x"}]} -> 200 "size":3
        POST lists/l?push=first a -> 200 "size":4
        POST lists/l?push=last z -> 200 "size":5
        DELETE lists/l?value=x&count=1 -> 200 "removed":1
        PUT lists/l?index=1 B -> 204
        PUT lists/l?index=9 B -> 409
        GET lists/l?index=-1 -> 200 z
        GET lists/l?from=1&limit=2 -> 200 [{"value":"B"},{"value":"x"}],"next":"n
        POST lists/l?pop=first -> 200 a
        POST lists/l?pop=last -> 200 z
        """);

    [Fact]
    public Task A_stream_is_appended_to_and_paged_in_both_directions() => InEachBucket("""
        GET streams/x -> 404
        POST streams/x?field=f first -> 200 -0
        POST streams/x?field=%FF second -> 200 -
        GET objects/x?limit=1 -> 200 "fields":[{"field":"f","value":"first"}]}],"next":"n
        GET streams/x?limit=1&reverse -> 200 "fields":[{"field":{"base64":"/w=="},"value":"second"}]}],"next":"n
        GET streams/x?after=nOS05 -> 200 "value":"second"}]}],"next":null
        GET streams/x?after=nOS05&reverse -> 200 "type":"stream","size":2,"expires":null,"items":[],"next":null
        DELETE streams/x?id=9-9 -> 204
        DELETE streams/x?id=last -> 400 the ID of an entry
        GET hashes/x -> 409 stream
        GET keys/x -> 409 stream
        DELETE objects/x -> 204
        """);

    [Fact]
    public Task Members_are_added_looked_up_and_removed() => InEachBucket("""
        PUT sets/s?member=a%2Bb -> 204
        GET sets/s?member=a%2Bb -> 204
        GET sets/s?member=a+b -> 404
        DELETE sets/s?member=a%2Bb -> 204
        GET objects/s -> 404
        GET sorted-sets/z -> 404
        POST sorted-sets/z {"items":[{"member":"a","score":"inf"},{"member":"b","score":2}]} -> 200 "added":2
        PUT sorted-sets/z?member=c&score=-1.5 -> 204
        POST sorted-sets/z?member=c&increment=0.25 -> 200 -1.25
        GET sorted-sets/z?member=a -> 200 inf
        GET sorted-sets/z?limit=1 -> 200 [{"member":"c","score":-1.25}]
        GET sorted-sets/z?reverse&limit=1 -> 200 [{"member":"a","score":"inf"}]
        DELETE sorted-sets/z?member=a -> 204
        GET sorted-sets/z?member=a -> 404
        """);

    [Fact]
    public async Task A_value_does_not_become_the_sibling_of_a_collection()
    {
        await Holds("PUT sets/no-sibling?member=a -> 204");
        await Holds("PUT keys/no-sibling?overwrite=false x -> 409");
    }

    [Fact]
    public Task Routes_of_another_type_change_nothing_and_those_of_any_type_expire_and_delete() => InEachBucket("""
        PATCH objects/o?ttl=none -> 404
        PUT sets/o?member=a -> 204
        GET keys/o -> 409 "type":"set"
        PUT keys/o x -> 409 Nothing was changed
        POST keys/o?increment=1 -> 409
        DELETE keys/o -> 409
        GET hashes/o -> 409
        GET sorted-sets/o -> 409
        POST lists/o?push=last x -> 409
        PATCH objects/o?ttl=3600 -> 204
        GET objects/o?limit=0 -> 200 "type":"set","size":1,"expires":"2
        PATCH objects/o?ttl=none -> 204
        GET objects/o -> 200 "expires":null,"items":[{"member":"a"}]
        DELETE objects/o -> 204
        POST keys/o?increment=100 -> 200 100
        GET objects/o -> 200 "type":"string","size":3
        """);

    [Fact]
    public Task An_invalid_request_gets_the_reason_and_creates_no_key() => InEachBucket($$$"""
        PUT hashes/w x -> 400 needs the parameter field
        DELETE hashes/w -> 400 deletes a whole key
        PUT hashes/w?field=a&ttl=5 x -> 400 is not a parameter
        PUT sets/w?member=a&member=b -> 400 twice
        PUT sets/w?member=a x -> 400 takes no body
        PUT sorted-sets/w?member=a&score=NaN -> 400 score must be a number
        POST lists/w?push=middle x -> 400 first or last
        POST sets/w [ -> 400 must be JSON like
        POST sets/w {"items":[]} -> 400
        POST sets/w {"items":[{"member":"a"},{"member":null}]} -> 400
        POST sets/w {"items":[{"member":"\ud800"}]} -> 400
        POST sets/w {"items":[{"member":{"base64":"?"}}]} -> 400
        POST sets/w {"items":[{"member":"a","score":1}]} -> 400
        POST sets/w {"items":[{{{string.Join(',', Enumerable.Repeat("{\"member\":\"a\"}", 1001))}}}]} -> 400 1 to 1000 items
        GET sets/w?limit=1001 -> 400
        GET sets/w?after=x3 -> 400
        GET sorted-sets/w?after=sAA -> 400
        GET sets/w?after=pAA -> 400
        PATCH objects/w?ttl=0 -> 400
        GET objects/w -> 404
        """);

    [Theory]
    [InlineData("hashes", """{"field":"#","value":{"base64":"/w=="}}""")]
    [InlineData("lists", """{"value":"#"}""")]
    [InlineData("sets", """{"member":"#"}""")]
    [InlineData("sorted-sets", """{"member":"#","score":#}""")]
    public async Task Pages_give_back_what_was_posted(string kind, string item)
    {
        var url = $"/v1/{kind}/paged-{kind}";
        var seen = new List<string>();
        var items = Enumerable.Range(1000, 1000).Select(number => item.Replace("#", $"{number}", StringComparison.Ordinal))
            .ToList();
        await Holds($"POST paged-{kind} {{\"items\":[{string.Join(',', items)}]}} -> 200", $"/v1/{kind}");
        for (var query = ""; query is not null;)
        {
            var page = JsonElement.Parse((await node.Get(url + query)).Body);
            Assert.Equal(100, page.GetProperty("items").GetArrayLength());
            seen.AddRange(page.GetProperty("items").EnumerateArray().Select(one => one.GetRawText()));
            query = page.GetProperty("next").GetString() is { } next ? $"?after={next}" : null;
        }
        Assert.Equal(items, seen);
    }

    [Theory]
    [InlineData("sorted-sets/rising", """{"member":"#","score":#}""", "", "1 2 3 4")]
    [InlineData("sorted-sets/equal", """{"member":"#","score":0.1}""", "&from=0", "1 2 3 4")]
    [InlineData("sorted-sets/falling", """{"member":"#","score":-#}""", "&reverse", "1 2 3 4")]
    [InlineData("sorted-sets/equal-falling", """{"member":"#","score":1}""", "&reverse", "4 3 2 1")]
    [InlineData("lists/shrinking", """{"value":"#"}""", "&from=0", "1 2 3 4")]
    public async Task A_removal_from_an_earlier_page_skips_no_item(string path, string item, string query, string order)
    {
        var names = order.Split(' ');
        var items = Array.ConvertAll(names, name => item.Replace("#", name, StringComparison.Ordinal));
        await Holds($"POST {path} {{\"items\":[{string.Join(',', items)}]}} -> 200");
        var url = $"/v1/{path}?limit=2{query}";
        var next = JsonElement.Parse((await node.Get(url)).Body).GetProperty("next").GetString();

        // The second removal takes the item that the cursor names.
        foreach (var name in names[..2])
        {
            var isList = path.StartsWith("lists", StringComparison.Ordinal);
            await Holds(isList ? $"POST {path}?pop=first -> 200" : $"DELETE {path}?member={name} -> 204");
            var page = JsonElement.Parse((await node.Get($"{url}&after={next}")).Body);
            Assert.Equal(items[2..], page.GetProperty("items").EnumerateArray().Select(one => one.GetRawText()));
        }
    }

    [Theory]
    [InlineData("hashes", """{"field":"#","value":"v"}""", "")]
    [InlineData("lists", """{"value":"#"}""", "from=0")]
    [InlineData("sets", """{"member":"#"}""", "")]
    [InlineData("sorted-sets", """{"member":"#","score":1}""", "")]
    public async Task Pages_of_long_items_hold_fewer_items_and_link_to_the_next(string kind, string item, string start)
    {
        var url = $"/v1/{kind}/long-{kind}?{start}";
        var pages = new List<string[]>();
        var items = Enumerable.Range(1, 5)
            .Select(number => item.Replace("#", $"{new string('x', 400_000)}{number}", StringComparison.Ordinal)).ToList();
        await Holds($"POST long-{kind} {{\"items\":[{string.Join(',', items)}]}} -> 200", $"/v1/{kind}");
        for (var query = ""; query is not null;)
        {
            using var answer = await node.Send("GET", url + query);
            var page = JsonSerializer.Deserialize<JsonElement>(await answer.Content.ReadAsStringAsync());
            pages.Add([.. page.GetProperty("items").EnumerateArray().Select(one => one.GetRawText())]);
            query = page.GetProperty("next").GetString() is { } next ? $"&after={next}" : null;
        }
        Assert.Equal(items.Chunk(2), pages);
    }

    [Theory]
    [InlineData("sets/own-prefix", """{"member":"#~"}""", "", "1 2 3 4")]
    [InlineData("hashes/own-prefix-h", """{"field":"#~","value":"v"}""", "", "1 2 3 4")]
    [InlineData("sorted-sets/own-prefix-z", """{"member":"#~","score":1}""", "&reverse", "4 3 2 1")]
    [InlineData("sets/one-prefix", """{"member":"~#"}""", "", "1 2 3 4")]
    [InlineData("sorted-sets/one-prefix-up", """{"member":"~#","score":#}""", "", "1 2 3 4")]
    [InlineData("sorted-sets/one-prefix-down", """{"member":"~#","score":1}""", "&reverse", "4 3 2 1")]
    public async Task A_removal_skips_no_item_after_a_long_name(string path, string item, string query, string order)
    {
        string ItemOf(string number) => item.Replace("#", number, StringComparison.Ordinal)
            .Replace("~", new string('x', 1500), StringComparison.Ordinal);
        var items = Array.ConvertAll(order.Split(' '), ItemOf);
        await Holds($"POST {path} {{\"items\":[{string.Join(',', items)}]}} -> 200");
        var url = $"/v1/{path}?limit=2{query}";
        var next = JsonElement.Parse((await node.Get(url)).Body).GetProperty("next").GetString();

        // The second removal takes the item that the cursor names.
        foreach (var removed in items[..2])
        {
            var name = JsonElement.Parse(removed).EnumerateObject().First();
            await Holds($"DELETE {path}?{name.Name}={name.Value} -> 204");
            var page = JsonElement.Parse((await node.Get($"{url}&after={next}")).Body);
            Assert.Equal(items[2..], page.GetProperty("items").EnumerateArray().Select(one => one.GetRawText()));
        }
    }

    [Fact]
    public async Task A_condition_holds_on_a_counter_and_never_on_an_object()
    {
        await Holds("POST keys/c?increment=1 -> 200");
        var written = await node.Put("/v1/keys/c", "x", $"If-Match: {(await node.Get("/v1/keys/c")).Tag}");
        Assert.Equal((200, written.Tag, "x"), await node.Get("/v1/keys/c"));
        await Holds("DELETE keys/c -> 204");
        await Holds("PUT hashes/c?field=f <script> -> 204");
        Assert.Equal(409, (await node.Put("/v1/keys/c", "y", $"If-Match: {written.Tag}")).Status);
        Assert.Equal(409, (await node.Put("/v1/keys/c", "y", "If-None-Match: *")).Status);
        Assert.Equal(400, (await node.Put("/v1/hashes/c?field=f", "y", "If-None-Match: *")).Status);
        using var field = await node.Send("GET", "/v1/hashes/c?field=f");
        Assert.Equal("<script>", await field.Content.ReadAsStringAsync());
        Assert.Equal("application/octet-stream", field.Content.Headers.ContentType?.MediaType);
        Assert.Equal(["nosniff"], field.Headers.GetValues("X-Content-Type-Options"));
    }

    private async Task InEachBucket(string lines)
    {
        foreach (var policy in (string[])["siblings", "lww", "strong"])
        {
            await node.Put($"/v1/buckets/{policy}?policy={policy}", "");
            foreach (var line in lines.Split('\n')) await Holds(line, $"/v1/buckets/{policy}");
        }
    }

    private async Task Holds(string line, string start = "/v1")
    {
        var request = line.Split(" -> ")[0].Split(' ', 3);
        var expected = line.Split(" -> ")[1];
        using var body = request.Length == 3 ? new StringContent(request[2]) : null;
        using var answer = await node.Send(request[0], $"{start}/{request[1]}", body);
        var status = $"{(int)answer.StatusCode}";
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(
            status == expected[..3] && text.Contains(expected[3..].Trim(), StringComparison.Ordinal),
            $"{start}: {line}, but {status} {text}");
    }
}
