using System.CommandLine;
using System.Globalization;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;

namespace KvStore.Cli.Keys;

/// <summary>kv increment: a counter in any kind of bucket, through the .NET client.</summary>
internal static class IncrementCommand
{
    public static Command Create()
    {
        var name = new KeyNameArguments();
        var request = new RequestOptions(isRead: false);
        var by = new Option<long>("--by") { Description = "the amount to add; may be negative", DefaultValueFactory = _ => 1 };
        return HttpVerb.Create(
            "increment", "Increment an integer and print the result. A missing key counts as 0.",
            async context =>
            {
                var parsed = context.Parsed;
                var key = DataCommands.KeyOf(name, parsed);
                var options = new PutOptions { Bucket = RequestOptions.BucketOf(name, parsed) };
                await using var client = await DataAccess.Connect(context, request.Timeout(parsed));
                var result = await client.IncrementAsync(key, parsed.GetValue(by), options, context.Cancelled);
                if (context.WantsJson)
                    Json.Write(new
                    {
                        schema = 1,
                        outcome = DataCommands.OutcomeOf(result.Status),
                        message = result.Problem,
                        value = result.IsDone ? result.Value : default(long?),
                        attempts = result.Attempts,
                    });
                else if (result.IsDone) Console.WriteLine(result.Value.ToString(CultureInfo.InvariantCulture));
                return DataCommands.End(context, result.Status, result.Problem);
            },
            [.. name.All, by, request.TimeoutOption]);
    }
}
