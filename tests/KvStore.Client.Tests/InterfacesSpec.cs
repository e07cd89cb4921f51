using System.Reflection;

namespace KvStore.Client.Tests;

/// <summary>The interfaces that an application's tests replace.</summary>
public sealed class InterfacesSpec
{
    /// <summary>A member that the class lacks would compile, and throw from its default implementation.</summary>
    [Theory]
    [InlineData(typeof(KvClient), typeof(IKvClient))]
    [InlineData(typeof(Bucket<int>), typeof(IBucket<int>))]
    [InlineData(typeof(Typed.BucketTransaction<int>), typeof(IBucketTransaction<int>))]
    public void The_client_uses_no_default_implementation(Type type, Type contract) =>
        Assert.All(type.GetInterfaceMap(contract).TargetMethods, method => Assert.Equal(type, method.DeclaringType));

    [Theory]
    [InlineData(typeof(KvObject), typeof(IKvObject))]
    [InlineData(typeof(KvHash), typeof(IKvHash))]
    [InlineData(typeof(KvList), typeof(IKvList))]
    [InlineData(typeof(KvSet), typeof(IKvSet))]
    [InlineData(typeof(KvSortedSet), typeof(IKvSortedSet))]
    [InlineData(typeof(StrongBucket), typeof(IStrongBucket))]
    public void The_interface_of_a_handle_has_all_its_members(Type type, Type contract)
    {
        var members = type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly);
        Assert.Empty(members.Except(type.GetInterfaceMap(contract).TargetMethods));
    }

    [Fact]
    public async Task A_class_with_only_the_members_of_the_first_release_reads_batches_and_names_what_it_lacks()
    {
        IBucket<int> bucket = new EvenNumbers();

        Assert.Equal([KeyValuePair.Create("2", 2)], await bucket.GetManyAsync(["1", "2", "2"]));
        var problem = await Assert.ThrowsAsync<NotSupportedException>(() => bucket.SetAsync("2", 2, KeyExpiry.Keep));
        Assert.Equal("EvenNumbers does not implement SetAsync with an expiry.", problem.Message);
    }

    private sealed class EvenNumbers : IBucket<int>
    {
        public string Name => "even";

        public Task<(bool Found, int Value)> TryGetAsync(string key, CancellationToken cancellationToken) =>
            Task.FromResult((int.TryParse(key, out var number) && number % 2 == 0, number));

        public Task<int> GetAsync(string key, CancellationToken cancellationToken) => throw new InvalidOperationException();

        public Task SetAsync(string key, int value, CancellationToken cancellationToken) => throw new InvalidOperationException();

        public Task<bool> DeleteAsync(string key, CancellationToken cancellationToken) => throw new InvalidOperationException();

        public Task<int> UpdateAsync(string key, Func<int, int> update, CancellationToken cancellationToken) =>
            throw new InvalidOperationException();

        public Task TransactAsync(Func<IBucketTransaction<int>, Task> body, CancellationToken cancellationToken) =>
            throw new InvalidOperationException();

        public IAsyncEnumerable<string> ListKeysAsync(string prefix, CancellationToken cancellationToken) =>
            throw new InvalidOperationException();
    }
}
