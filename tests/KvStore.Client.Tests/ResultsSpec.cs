using System.Text.Json;
using Akka.TestKit.Xunit2;
using KvStore.Core.Buckets;
using KvStore.Core.Calls;
using KvStore.Core.Objects;

namespace KvStore.Client.Tests;

/// <summary>Every result can be logged and serialized in every state.</summary>
public sealed class ResultsSpec : TestKit
{
    private static readonly CausalToken Context = CausalToken.FromBytes(new byte[] { 1, 2, 3 });
    private static readonly OperationTally Tally = new(2, 1, 2, 1, 0);
    private static readonly ReadOnlyMemory<byte> Apple = "apple"u8.ToArray(), Binary = new byte[] { 0xFF, 0 };

    private static readonly List<object> All =
    [
        .. Enum.GetValues<ReadStatus>().Select(status => new ReadResult { Status = status, Context = Context, Problem = "why" }),
        new ReadResult { Status = ReadStatus.Found, Siblings = [Apple], Context = Context, Tally = Tally, Attempts = 2 },
        new ReadResult { Status = ReadStatus.Found, Siblings = [Apple, Binary], Context = Context },
        .. Enum.GetValues<WriteStatus>().SelectMany(status => new object[]
        {
            new WriteResult { Status = status, Context = status == WriteStatus.Done ? Context : default, Tally = Tally },
            new IncrementResult { Status = status, Value = 7 },
            new BucketResult { Status = status, Problem = "why" },
        }),
        .. Enum.GetValues<StrongStatus>().Select(status => new StrongResult { Status = status }),
        new StrongResult { Status = StrongStatus.Done, Data = Binary, Version = 7 },
        .. Objects(true), .. Objects(7L), .. Objects(double.PositiveInfinity), .. Objects<long?>(null),
        .. Objects<KvValue?>(new KvValue(Binary)), .. Objects<KvValue?>(default),
        .. Objects<IReadOnlyList<KvValue?>>(new KvValue?[] { new KvValue(Apple), default }),
        .. Objects<IReadOnlyList<(KvValue, double)>>(new (KvValue, double)[] { ("anna", 10), ("ben", double.NegativeInfinity) }),
        .. Objects(new KeyDescription(ObjectType.Hash, 2, DateTimeOffset.UnixEpoch)),
    ];

    [Fact]
    public void Every_result_prints_its_status() => Assert.All(All, result =>
        Assert.Contains(
            $"{result.GetType().GetProperty("Status")!.GetValue(result)}", result.ToString(), StringComparison.Ordinal));

    [Fact]
    public void Every_result_survives_System_Text_Json() => Survives(result =>
        JsonSerializer.Deserialize(
            JsonSerializer.Serialize(result, JsonSerializerOptions.Web), result.GetType(), JsonSerializerOptions.Web)!);

    [Fact]
    public void Every_result_survives_Newtonsoft_Json() => Survives(result =>
        Newtonsoft.Json.JsonConvert.DeserializeObject(Newtonsoft.Json.JsonConvert.SerializeObject(result), result.GetType())!);

    [Fact]
    public void Every_result_survives_the_default_serializer_of_Akka() => Survives(result =>
    {
        var serializer = Sys.Serialization.FindSerializerFor(result);
        return serializer.FromBinary(serializer.ToBinary(result), result.GetType());
    });

    [Fact]
    public void The_JSON_has_what_the_result_has_and_a_failure_has_no_value()
    {
        static string Json(object result) => JsonSerializer.Serialize(result, JsonSerializerOptions.Web);

        Assert.EndsWith("""
            "value":"YXBwbGU=","text":"apple"}
            """, Json(new ReadResult { Status = ReadStatus.Found, Siblings = [Apple] }), StringComparison.Ordinal);
        Assert.EndsWith("""
            "value":null,"text":null}
            """, Json(new ReadResult { Status = ReadStatus.Absent }), StringComparison.Ordinal);
        Assert.Contains(
            "anna", Json(new ObjectResult<(KvValue, double)> { Status = ObjectStatus.Done, Value = ("anna", 1) }),
            StringComparison.Ordinal);
        Assert.DoesNotContain("value", Json(new ObjectResult<long> { Status = ObjectStatus.Unknown }), StringComparison.Ordinal);
        Assert.Contains("default", Json(BucketDefinition.Default(3)), StringComparison.Ordinal);
    }

    private static IEnumerable<object> Objects<T>(T value) =>
        Enum.GetValues<ObjectStatus>()
            .Select(status => new ObjectResult<T> { Status = status, Value = value, Attempts = 1, Problem = "why" });

    /// <summary>Results hold bytes, which compare by reference, so they are compared by their JSON.</summary>
    private static void Survives(Func<object, object> roundTrip) =>
        Assert.All(All, result => Assert.Equal(JsonSerializer.Serialize(result), JsonSerializer.Serialize(roundTrip(result))));
}
