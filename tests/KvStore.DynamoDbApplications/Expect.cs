using Amazon.DynamoDBv2.Model;

namespace KvStore.DynamoDbApplications;

/// <summary>Checks that end the program with an exception.</summary>
internal static class Expect
{
    public static void Equal<T>(T expected, T actual)
    {
        if (!Equals(expected, actual)) throw new InvalidOperationException($"Expected {expected}, got {actual}.");
    }

    /// <summary>Accepts the error with which a request's own first attempt makes the SDK's retry fail.</summary>
    public static async Task Done<TOfRetry>(Task request) where TOfRetry : Exception
    {
        try
        {
            await request;
        }
        catch (TOfRetry error)
        {
            Console.WriteLine($"already done: {error.Message}");
        }
    }

    public static async Task FailedCondition(Task write)
    {
        try
        {
            await write;
        }
        catch (ConditionalCheckFailedException)
        {
            return;
        }
        throw new InvalidOperationException("A write ignored its condition.");
    }
}
